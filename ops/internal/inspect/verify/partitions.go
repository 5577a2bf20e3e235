package verify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/security/clientcert"
	"weir/provision/message/phrase"
)

const (
	// partitionsLimit allows for two rounds of queries to unresponsive brokers (6 s each).
	partitionsLimit = 18 * time.Second
	// partitionsSettle is the grace period for the replicas of a new topic, including the probe topic, to join
	// the ISR.
	partitionsSettle = 5 * time.Second
	// maxNamedPartitions limits how many partitions a message lists, because one lost broker can affect
	// hundreds.
	maxNamedPartitions = 5
)

// checkPartitions passes if every partition, also of an internal topic, has a leader, has all replicas
// in sync and satisfies min.insync.replicas. Internal topics must have three replicas. If the brokers have
// racks, no partition may have all of its replicas in one rack. No in-sync replica may have deleted unexpired records
// that its leader still has, and no leader may be missing records that were committed before a crash.
// No message size limit may reject every write or offset commit. The check warns about topics that need every
// replica to accept a write, and names the records that brokers have saved before truncating them.
func checkPartitions(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for a broker to describe the partitions")
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { checkGaps(ctx, c, r) })
	wg.Go(func() { checkLostRecords(ctx, c, r) })
	wg.Go(func() { checkSavedRecords(ctx, c, r) })
	var topics []status.Topic
	var s settings
	r.fail(c.settle(ctx, partitionsSettle, func(from time.Time) []report.Finding {
		a, err := c.requireMetadata(ctx, from)
		if err != nil {
			return []report.Finding{noBroker(c.cluster, err)}
		}
		topics = a.topics
		if s, err = c.settings(ctx, from, a); err != nil {
			s.err = err
		}
		return slices.Concat(evalUnresponsiveLeaders(c.cluster, *a.kafka, topics), evalReplicas(c.cluster, topics, s.moving, c.unfinished.ResumeDrain), evalMinISR(c.cluster, topics, s), evalSizeLimits(c.cluster, s), evalInternal(c.cluster, topics), evalRacks(c.cluster, *a.kafka, topics))
	})...)
	if s.err != nil {
		r.fail(c.uncheckedCluster(minISRSetting, s.err))
	}
	r.warnTopics(needsAllWarnings(c.cluster, topics, s))
	for _, warning := range internalWarnings(s) {
		r.warn(warning)
	}
	partitions, internal := 0, 0
	for _, t := range topics {
		partitions += len(t.Observed)
		if t.Internal {
			internal++
			r.note("%s: %d partitions, replication factor %d", t.Name, len(t.Observed), t.ReplicationFactor)
		}
	}
	r.addMachines(brokerMachines(c.cluster)...)
	r.summarize("%s in %s (%d internal), all with a leader and in sync", phrase.Count(partitions, "partition"), phrase.Count(len(topics), "topic"), internal)
}

// names returns the names of the topics that exist.
func names(topics []status.Topic) (all []string) {
	for _, t := range topics {
		if t.Exists {
			all = append(all, t.Name)
		}
	}
	return all
}

// evalUnresponsiveLeaders reports partitions whose leader does not respond. Another broker normally takes over
// soon, unless the controllers have lost their quorum.
func evalUnresponsiveLeaders(c inventory.Cluster, k status.Kafka, topics []status.Topic) (f []report.Finding) {
	led := map[int32][]string{}
	for _, t := range topics {
		for _, p := range t.Observed {
			if k.Unresponsive(p.Leader) {
				led[p.Leader] = append(led[p.Leader], p.String())
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(led)) {
		f = append(f, report.Finding{
			Machine: machinesOf(c, []int32{id}), Found: fmt.Sprintf("broker %d is not responding but is the leader for %s; clients cannot produce or consume there", id, summarizePartitions(led[id])),
			Expected: "a responsive leader for every partition", Next: kafkaLog(c, id),
		})
	}
	return f
}

// evalReplicas reports leaderless partitions and out-of-sync replicas. It groups the replicas by broker,
// because the fix is applied to the broker. moving holds the partitions that are being reassigned, by topic.
// resumeDrain is the command that resumes their drain, or "".
func evalReplicas(c inventory.Cluster, topics []status.Topic, moving map[string][]int32, resumeDrain string) []report.Finding {
	missing, offline := map[int32][]string{}, map[int32][]string{} // partitions by broker ID
	var reassigning []string
	var f []report.Finding
	for _, t := range topics {
		for _, p := range t.Observed {
			name := p.String()
			if slices.Contains(moving[t.Name], p.ID) && p.UnderReplicated() && !p.Offline() {
				reassigning = append(reassigning, name)
				continue
			}
			if p.NeedsElection() {
				f = append(f, report.Finding{
					Kind: report.OfflinePartition, Topic: t.Name, Machine: machinesOf(c, p.Electable()), Found: "partition " + name + " is offline: " + cluster.NoAutomaticElection,
					Expected: "a leader", Next: cluster.ElectionHint([]cluster.Partition{p}, ""),
				})
				continue
			}
			for _, b := range p.Missing() {
				if slices.Contains(p.OfflineReplicas, b) {
					offline[b] = append(offline[b], name)
				} else {
					missing[b] = append(missing[b], name)
				}
			}
			if p.Offline() {
				who := p.Electable()
				f = append(f, report.Finding{
					Kind: report.OfflinePartition, Topic: t.Name, Machine: machinesOf(c, who), Found: "partition " + name + " has no leader; clients cannot produce to it or consume from it",
					Expected: fmt.Sprintf("a leader among brokers %v, running with its data intact", who), Next: describe(c, t.Name),
				})
			}
		}
	}
	if len(reassigning) > 0 {
		f = append(f, report.Finding{
			Found: "reassignment in progress for " + summarizePartitions(reassigning) + "; the new replicas are not in sync yet", Expected: "all replicas in sync",
			Next: cmp.Or(resumeDrain, "`ops balance`"), // both wait for a killed run's moves and remove its throttles, but a rebalance would undo a drain
		})
	}
	for _, of := range []struct {
		is    string
		where map[int32][]string
	}{{"offline", offline}, {"not in the ISR", missing}} {
		for _, id := range slices.Sorted(maps.Keys(of.where)) {
			f = append(f, report.Finding{
				Machine: machinesOf(c, []int32{id}), Found: fmt.Sprintf("broker %d is %s for %s", id, of.is, summarizePartitions(of.where[id])),
				Expected: "all replicas in sync", Next: kafkaLog(c, id),
			})
		}
	}
	return f
}

// evalMinISR reports partitions that reject acks=all writes, and attributes them to the machines of the missing
// replicas.
func evalMinISR(c inventory.Cluster, topics []status.Topic, s settings) (f []report.Finding) {
	version := kafka.VersionOrDefault(c.Kafka.Version)
	for _, t := range topics {
		var under []string
		var missing []int32
		want := 0
		for _, p := range t.Observed {
			if p.MinISR = version.InSync(s.topics[t.Name].minISR(), len(p.Replicas)); p.UnderMinISR() && !p.Offline() {
				want = max(want, p.MinISR)
				under = append(under, p.String())
				missing = append(missing, p.Missing()...)
			}
		}
		if len(under) == 0 {
			continue
		}
		where := strings.Join(brokerMachines(c), ", ")
		if slices.Sort(missing); len(missing) > 0 {
			where = machinesOf(c, slices.Compact(missing))
		}
		f = append(f, report.Finding{
			Topic: t.Name, Machine: where, Found: "acks=all writes to " + summarizePartitions(under) + " are rejected: not enough in-sync replicas",
			Expected: fmt.Sprintf("at least %d in-sync replicas (%s)", want, minISRSetting), Next: describe(c, t.Name),
		})
	}
	return f
}

// needsAllWarnings warns about topics that will reject writes if any one of their brokers goes down.
func needsAllWarnings(c inventory.Cluster, topics []status.Topic, s settings) (names, warnings []string) {
	version := kafka.VersionOrDefault(c.Kafka.Version)
	for _, t := range topics {
		if len(t.Observed) > 0 && !strings.HasPrefix(t.Name, cluster.ReceiptPrefix) && version.NeedsAll(s.topics[t.Name].minISR(), t.ReplicationFactor) && !c.MeantToNeedAll(t.Name) {
			names, warnings = append(names, t.Name), append(warnings, "topic "+t.Name+" "+kafka.NeedsAllWarning(t.ReplicationFactor))
		}
	}
	if more := len(warnings) - maxFindings; more > 0 {
		names, warnings = names[:maxFindings], append(warnings[:maxFindings:maxFindings], fmt.Sprintf("and %d more topics", more))
	}
	return names, warnings
}

// internalWarnings describes the settings of Kafka's and weir's own topics that endanger their state.
func internalWarnings(s settings) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(s.topics)) {
		if !internaltopic.Reserved(name) {
			continue
		}
		effective := s.topics[name].effective
		if err := internaltopic.CheckPolicy(name, effective); err != nil && effective[policySetting] != "" {
			all = append(all, fmt.Sprintf("%v, but has %s; restore it with `ops config set topic %s cleanup.policy=POLICY`", err, status.Sanitize(effective[policySetting]), name))
		}
		if warning := sizeWarning(name, s.topics[name]); warning != "" && !slices.Contains(all, warning) {
			all = append(all, warning)
		}
	}
	return all
}

// sizeWarning describes a low size limit of an internal topic. An inherited limit also affects the other topics, so it names the brokers' setting.
func sizeWarning(name string, t topicSettings) string {
	if rejected(t.effective[config.TopicSizeKey], name == offsetsTopic) != "" { // evalSizeLimits reports it
		return ""
	}
	if warning := config.SizeWarning(t.overrides, config.TopicSizeKey); warning != "" {
		return fmt.Sprintf("topic %s: %s; raise it with `ops config set topic %s max.message.bytes=1048588`", name, warning, name)
	}
	if warning := config.SizeWarning(map[string]string{config.BrokerSizeKey: t.effective[config.TopicSizeKey]}, config.BrokerSizeKey); warning != "" {
		return warning + "; remove a dynamic value with `ops config set broker all --unset message.max.bytes`, or raise it in kafka.config"
	}
	return ""
}

// evalInternal reports internal topics with too few replicas. If they were created while there was only one
// broker, losing that broker loses the committed offsets, the transaction state and the list of client certificates.
func evalInternal(c inventory.Cluster, topics []status.Topic) (f []report.Finding) {
	want := internaltopic.Replicas(len(c.Kafka.Brokers))
	for _, t := range topics {
		if (t.Internal || t.Name == clientcert.Topic) && len(t.Observed) > 0 && t.ReplicationFactor < want {
			f = append(f, report.Finding{
				Topic: t.Name, Machine: strings.Join(brokerMachines(c), ", "), Found: fmt.Sprintf("internal topic %s has replication factor %d", t.Name, t.ReplicationFactor),
				Expected: fmt.Sprintf("replication factor %d", want), Next: fmt.Sprintf("`ops topic reassign %s --replication-factor %d`", t.Name, want),
			})
		}
	}
	return f
}

// evalRacks reports partitions that have all replicas in one rack, if the cluster has several racks.
func evalRacks(c inventory.Cluster, k status.Kafka, topics []status.Topic) (f []report.Finding) {
	racks, of, ids := map[string]bool{}, map[int32]string{}, []string{}
	for _, b := range k.Brokers {
		of[b.ID], racks[b.Rack] = b.Rack, true
		ids = append(ids, fmt.Sprint(b.ID))
	}
	if racks[""] || len(racks) < 2 {
		return nil
	}
	for _, t := range topics {
		var singleRack []string
		for _, p := range t.Observed {
			elsewhere := func(id int32) bool { return of[id] != of[p.Replicas[0]] }
			if len(p.Replicas) > 1 && !slices.ContainsFunc(p.Replicas, elsewhere) {
				singleRack = append(singleRack, p.String())
			}
		}
		if len(singleRack) > 0 {
			f = append(f, report.Finding{
				Topic: t.Name, Machine: strings.Join(brokerMachines(c), ", "), Found: "all replicas of " + summarizePartitions(singleRack) + " are in a single rack and would be lost with it",
				Expected: "replicas spread across racks", Next: "`ops topic reassign " + t.Name + " --to " + strings.Join(ids, ",") + "`",
			})
		}
	}
	return f
}

// summarizePartitions returns the number of partitions and the names of the first few.
func summarizePartitions(names []string) string {
	if len(names) == 1 {
		return "partition " + names[0]
	}
	more := ""
	if len(names) > maxNamedPartitions {
		more = ", ..."
	}
	return fmt.Sprintf("%d partitions (%s%s)", len(names), strings.Join(names[:min(maxNamedPartitions, len(names))], ", "), more)
}

// machinesOf returns the machines of the given brokers. An undeclared broker is listed by its ID.
func machinesOf(c inventory.Cluster, ids []int32) string {
	var names []string
	for _, id := range ids {
		name := brokerMachine(c, id)
		if name == "" {
			name = fmt.Sprintf("broker %d", id)
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// describe returns a command that describes a topic from the first broker's machine.
func describe(c inventory.Cluster, topic string) string {
	return onBroker(c, opsconn.Tool(c, "kafka-topics.sh", "--describe", "--topic", topic))
}

// onBroker wraps command so that it runs on the first broker's machine.
func onBroker(c inventory.Cluster, command string) string {
	m, err := c.Machine(brokerMachines(c)[0])
	if err != nil {
		return "`ops status`"
	}
	return report.SSHTo(m, command)
}
