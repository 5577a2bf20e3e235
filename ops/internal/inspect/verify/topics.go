package verify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/jobs/backup/archive"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/orphan"
	"weir/provision/kafka/procedure"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

const (
	// topicsLimit allows for two rounds of queries to unresponsive brokers (6 s each).
	topicsLimit = 18 * time.Second
	// topicsSettle is the grace period for a leader election in progress.
	topicsSettle = 4 * time.Second
)

// checkTopics passes if every declared topic has exactly the declared partitions, replication factor and
// configs. Each partition must be led by its preferred replica, and every broker that holds replicas must lead
// at least one partition, unless the racks differ in size or the broker is in maintenance. The check also reports settings of deleted topics, unfinished restores, leftover throttles and trial settings, tiered topics without tiered
// storage and new brokers without replicas, each with the command that fixes it. ZooKeeper must have every topic that the brokers serve, with the id in
// its directories.
func checkTopics(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for a broker to describe the topics")
	var topics []status.Topic
	var s settings
	var k *status.Kafka
	var orphans orphan.Result
	var uncompared error
	var comparison sync.WaitGroup
	comparison.Go(func() { orphans, uncompared = c.findOrphans(ctx) })
	findings := c.settle(ctx, topicsSettle, func(from time.Time) []report.Finding {
		a, err := c.requireMetadata(ctx, from)
		if err == nil {
			topics = a.topics
			s, err = c.settings(ctx, from, a)
			k, s.unevenRacks = a.kafka, hasUnevenRacks(*a.kafka)
			for _, d := range k.Demotions {
				s.demoted, s.rebuilding = append(s.demoted, d.Broker), s.rebuilding || d.Kind == cluster.Rebuild
			}
		}
		if err = errors.Join(err, s.err); err != nil {
			return []report.Finding{noBroker(c.cluster, err)}
		}
		return slices.Concat(evalTopics(c.cluster, topics, s), evalTrials(c.cluster, s), s.unchecked)
	})
	comparison.Wait()
	r.fail(c.reportOrphans(r, orphans, findings)...)
	if down, ok := errors.AsType[*remote.ConnectError](uncompared); ok {
		r.fail(report.Unchecked(down.Machine, "the topics in ZooKeeper", uncompared))
	} else if uncompared != nil {
		r.fail(c.uncheckedCluster("the topics in ZooKeeper", uncompared))
	}
	r.addMachines(brokerMachines(c.cluster)...)
	noteMaintenance(r, k)
	checkLeftovers(ctx, c, r, k)
	declared, elsewhere := 0, 0
	for _, t := range topics {
		if t.Declared && t.Exists {
			declared++
			r.note("%s: %d partitions, replication factor %d", t.Name, len(t.Observed), t.ReplicationFactor)
		} else if !t.Declared {
			elsewhere += len(unpreferred(t.Observed))
		}
	}
	if elsewhere > 0 {
		r.note("undeclared topics: %s not led by the preferred replica", phrase.Count(elsewhere, "partition is", "partitions are"))
	}
	for _, topic := range slices.Sorted(maps.Keys(s.moving)) {
		r.note("topic %s: reassignment in progress for partitions %v", topic, s.moving[topic])
	}
	r.summarize("%d of %d topics match the stack file and have their preferred leaders%s", declared, len(c.cluster.Topics), rebalanceHint(c.cluster, topics, s.demoted...))
}

// noteMaintenance only warns of pending demotions, because any client can create a topic.
func noteMaintenance(r *recorder, k *status.Kafka) {
	for _, s := range k.InMaintenance() {
		machine := k.Machine(s.Broker)
		if r.note("%s", status.DescribeMaintenance(s.Demotion, machine)); len(s.Pending) > 0 {
			r.warn(fmt.Sprintf("broker %d is in maintenance, but may lead %s; %s", s.Broker, phrase.List(s.Pending), procedure.Demoting(s.Broker, machine, s.Pending).Next))
		}
		if len(s.Refilled) > 0 {
			r.warn(s.DescribeRefilled())
		}
	}
}

func evalTopics(c inventory.Cluster, topics []status.Topic, s settings) []report.Finding {
	declared := map[string]inventory.Topic{}
	for _, t := range c.Topics {
		declared[t.Name] = t
	}
	everywhere := strings.Join(brokerMachines(c), ", ")
	var f []report.Finding
	for _, t := range topics {
		if want, ok := declared[t.Name]; ok {
			f = append(f, evalDeclared(c, t, want, s.moving[t.Name], everywhere)...)
			if t.Exists {
				f = append(f, evalConfig(c, want, s.topics[t.Name])...)
				f = append(f, evalLeaders(c, t, s.unevenRacks, s.demoted...)...)
			}
		}
		if t.Error != "" {
			f = append(f, report.Finding{
				Topic: t.Name, Machine: everywhere, Found: fmt.Sprintf("topic %s: %s", t.Name, t.Error),
				Expected: "a usable topic", Next: describe(c, t.Name),
			})
		}
	}
	for _, name := range s.restoring {
		u := procedure.Restoring(name)
		f = append(f, report.Finding{
			Kind: report.UnfinishedRestore, Topic: name, Machine: everywhere, Found: u.String(), Expected: "all of its records, and its own settings", Next: u.Next, Persistent: true,
		})
	}
	return slices.Concat(f, evalThrottles(c, s), evalTieredStorage(s))
}

// recreateHint returns the next step for a deleted topic. A restore must come first, because it needs an empty topic, and
// producers write to a recreated one immediately.
func recreateHint(c inventory.Cluster, topic string) string {
	for _, b := range c.Backups {
		if covers, err := archive.Matcher(b.Topics, b.Exclude...); err == nil && covers(topic) {
			return fmt.Sprintf("stop its producers, and restore it with `ops backup restore %s --topic %s` before you run %s, which would recreate it empty", b.Name, topic, report.Repair)
		}
	}
	return report.Repair
}

// evalDeclared compares a topic's size with the declared one. The partitions in moving have both their old and their new replicas.
func evalDeclared(c inventory.Cluster, t status.Topic, want inventory.Topic, moving []int32, machines string) (f []report.Finding) {
	switch {
	case !t.Exists:
		return []report.Finding{{
			Topic: t.Name, Machine: machines, Found: "topic " + t.Name + " does not exist",
			Expected: fmt.Sprintf("%d partitions, replication factor %d", want.Partitions, want.ReplicationFactor), Next: recreateHint(c, t.Name),
			Kind: report.MissingTopic, Cause: true,
		}}
	case len(t.Observed) != int(want.Partitions):
		next := report.RevertTopics
		if n := len(t.Observed); n > int(want.Partitions) {
			next = fmt.Sprintf("declare %d partitions in the stack file, because Kafka cannot reduce the partition count", n)
		}
		return []report.Finding{{
			Topic: t.Name, Machine: machines, Found: fmt.Sprintf("topic %s has %d partitions", t.Name, len(t.Observed)),
			Expected: fmt.Sprintf("%d partitions", want.Partitions), Next: next,
		}}
	}
	for _, p := range t.Observed {
		if extra := len(p.Replicas) - int(want.ReplicationFactor); extra < 0 || extra > 0 && !slices.Contains(moving, p.ID) {
			f = append(f, report.Finding{
				Topic: t.Name, Machine: machines, Found: fmt.Sprintf("partition %s-%d has %d replicas", t.Name, p.ID, len(p.Replicas)),
				Expected: fmt.Sprintf("replication factor %d", want.ReplicationFactor), Next: "`ops preview`",
			})
		}
	}
	return f
}

// evalConfig compares the topic's config overrides with the declared ones. An undeclared override is as much a
// failure as a wrong value.
func evalConfig(c inventory.Cluster, want inventory.Topic, actual topicSettings) (f []report.Finding) {
	if len(actual.effective) == 0 {
		return nil // this Kafka version does not report configs
	}
	everywhere := strings.Join(brokerMachines(c), ", ")
	add := func(expected, found string) {
		f = append(f, report.Finding{Topic: want.Name, Machine: everywhere, Found: "topic " + want.Name + ": " + status.Sanitize(found), Expected: expected, Next: report.Repair})
	}
	found := kafka.Topic{Name: want.Name, Config: actual.overrides}
	if found.Restoring() {
		return nil // the settings are temporary, and evalTopics reports the restore
	}
	change := kafka.Compare(kafka.Topic{Name: want.Name, Config: want.Config}, found)
	for _, k := range slices.Sorted(maps.Keys(change.Set)) {
		add(k+"="+change.Set[k], k+"="+actual.effective[k])
	}
	for _, k := range change.Unset {
		add("no topic-level override of "+k, k+"="+actual.overrides[k])
	}
	for i := range f { // the remaining findings are about the brokers' defaults
		f[i].Kind, f[i].Next = report.TopicDrift, "declare the setting in the stack file, or revert it with "+report.RevertTopics
	}
	if _, declared := want.Config[uncleanSetting]; !declared && actual.overrides[uncleanSetting] == "" && actual.effective[uncleanSetting] == "true" {
		add(uncleanSetting+"=false, because electing an out-of-sync replica loses messages", uncleanSetting+"=true")
	}
	if _, declared := want.Config[minISRSetting]; !declared && actual.overrides[minISRSetting] == "" && c.Kafka.MinInsyncReplicas > 0 && actual.minISR() != c.Kafka.MinInsyncReplicas {
		add(fmt.Sprintf("%s=%d (the declared broker default)", minISRSetting, c.Kafka.MinInsyncReplicas), minISRSetting+"="+actual.effective[minISRSetting])
	}
	return f
}

// evalLeaders checks that each partition is led by its preferred replica, so that load is spread as assigned,
// and that every broker with replicas is the preferred leader of some partition. Kafka spreads a new topic's leaders over the
// racks rather than the brokers, so the latter is not required if the racks are uneven. Demoted brokers are exempt from both.
func evalLeaders(c inventory.Cluster, t status.Topic, unevenRacks bool, demoted ...int32) (f []report.Finding) {
	displaced := map[int32][]string{}
	for _, p := range unpreferred(t.Observed) {
		if id := p.Replicas[0]; !slices.Contains(demoted, id) {
			displaced[id] = append(displaced[id], p.String())
		}
	}
	for _, id := range slices.Sorted(maps.Keys(displaced)) {
		f = append(f, report.Finding{
			Topic: t.Name, Machine: machinesOf(c, []int32{id}), Found: fmt.Sprintf("broker %d is the preferred leader but not the current leader for %s", id, summarizePartitions(displaced[id])),
			Expected: "every partition led by its preferred replica",
			Next:     "`ops topic elect`", // the report merges the findings of several topics
		})
	}
	if len(t.Observed) < len(c.Kafka.Brokers) || unevenRacks {
		return f
	}
	first, hasReplica := map[int32]bool{}, map[int32]bool{}
	for _, p := range t.Observed {
		for i, id := range p.Replicas {
			hasReplica[id] = true
			first[id] = first[id] || i == 0
		}
	}
	for _, id := range slices.Sorted(maps.Values(c.Kafka.Brokers)) {
		if hasReplica[id] && !first[id] && !slices.Contains(demoted, id) {
			f = append(f, report.Finding{
				Topic: t.Name, Machine: brokerMachine(c, id), Found: fmt.Sprintf("broker %d is not the preferred leader for any partition of %s", id, t.Name),
				Expected: fmt.Sprintf("each of the %d brokers to lead at least one of the %d partitions", len(c.Kafka.Brokers), len(t.Observed)),
				Next:     reassignCommand(c, t.Name),
			})
		}
	}
	return f
}

func hasUnevenRacks(k status.Kafka) bool {
	sizes := map[string]int{}
	for _, b := range k.Brokers {
		sizes[b.Rack]++
	}
	return len(slices.Compact(slices.Sorted(maps.Values(sizes)))) > 1
}

// unpreferred returns the partitions that are led by another broker even though the preferred leader is in
// sync.
func unpreferred(partitions []cluster.Partition) []cluster.Partition {
	return cluster.View{Partitions: partitions}.With(func(p cluster.Partition) bool { return !p.Offline() && p.Displaced() })
}

// evalThrottles reports throttles that are set while no reassignment is in progress, except for declared ones and a rebuild's throttles.
func evalThrottles(c inventory.Cluster, s settings) (f []report.Finding) {
	if s.moving == nil || len(s.moving) > 0 {
		return nil // the throttles may belong to a running reassignment
	}
	add := func(machines, of, setting string) {
		expected := "no throttle, because no reassignment is in progress"
		if strings.HasPrefix(setting, adminapi.DiskRate) {
			expected = "no throttle, unless the broker is moving replicas between its log directories"
		}
		f = append(f, report.Finding{
			Machine: machines, Found: fmt.Sprintf("%s has a leftover throttle: %s", of, setting),
			Expected: expected, Next: "`ops topic reassign --remove-throttles`", Persistent: true,
		})
	}
	for _, topic := range slices.Sorted(maps.Keys(s.topics)) {
		for _, k := range adminapi.TopicThrottles {
			declared := slices.ContainsFunc(c.Topics, func(t inventory.Topic) bool { return t.Name == topic && t.Config[k] != "" })
			if value := s.topics[topic].effective[k]; value != "" && !declared {
				add(strings.Join(brokerMachines(c), ", "), "topic "+topic, k+"="+status.Sanitize(value))
			}
		}
	}
	rebuilding := s.rebuilding || slices.ContainsFunc(slices.Collect(maps.Values(s.topics)), func(t topicSettings) bool { return t.rebuilding })
	for _, machine := range slices.Sorted(maps.Keys(s.throttled)) {
		for _, setting := range s.throttled[machine] {
			if !rebuilding || !strings.HasPrefix(setting, adminapi.FollowerRate) {
				add(machine, fmt.Sprintf("broker %d", c.Kafka.Brokers[machine]), setting)
			}
		}
	}
	if len(f) > 1 { // one command removes them all
		f[0].Found += "; " + phrase.Count(len(f), "throttle setting") + " remain in total"
		return f[:1]
	}
	return f
}
