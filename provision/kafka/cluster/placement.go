package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// Excluded reports whether a broker must not receive replicas, because it is cordoned, or drained for maintenance. Together with
// [View.Avoided], it is the rule for every replica that weir places.
func (v View) Excluded(id int32) bool { return v.Cordoned(id) || v.Drained(id) }

// Avoided reports whether a broker receives replicas only if the replication factor or the racks require it.
func (v View) Avoided(id int32) bool { return v.InMaintenance(id) || v.NearlyFull[id] }

// Assignable returns the sorted ids of the live brokers that an assignment may name.
func (v View) Assignable() []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.Brokers)), v.Excluded)
}

// ExclusionError states why a broker is [View.Excluded], with a hint on how to end that.
func (v View) ExclusionError(id int32) error {
	if v.Drained(id) {
		return hint.Wrap(fmt.Errorf("broker %d is drained and in maintenance", id), "once the work is done, end the maintenance that `ops status` shows (docs/machines.md#maintenance)")
	}
	return hint.Wrap(fmt.Errorf("broker %d is cordoned", id), "if the cordon is no longer needed, run `ops config set broker %d --unset %s`", id, adminapi.Cordoned)
}

// MarkNearlyFull fills in v.NearlyFull. One log directory is enough, because Kafka chooses among them regardless of free space.
func (v *View) MarkNearlyFull(disks map[int32]adminapi.Disk) {
	v.NearlyFull = map[int32]bool{}
	for id, disk := range disks {
		v.NearlyFull[id] = slices.ContainsFunc(disk.Dirs, func(dir adminapi.Dir) bool {
			return dir.TotalBytes > 0 && dir.Room() == 0 && !slices.Contains(v.Cordons[id].Dirs, dir.Path)
		})
	}
}

// readPlacement fills in the cordons and the nearly full brokers. An unreachable broker counts as neither.
func (a *Admin) readPlacement(ctx context.Context, v *View) {
	a.ReadCordons(ctx, v)
	ctx, cancel := timeout.Limit(ctx, placementTimeout)
	defer cancel()
	disks, _ := adminapi.QueryAll(ctx, a.access.Config(ctx), v.Brokers, func(_ int32, b *sarama.Broker) (adminapi.Disk, error) { return adminapi.ReadDirs(b) })
	v.MarkNearlyFull(disks)
}

// candidates returns the brokers for new partitions with the given number of replicas. It includes the nearly full brokers, and then
// those in maintenance, only if the others are too few or span too few racks.
func (v View) candidates(replicas int) []int32 {
	all := v.Assignable()
	for _, avoided := range []func(int32) bool{v.Avoided, v.InMaintenance} {
		if rest := slices.DeleteFunc(slices.Clone(all), avoided); len(rest) >= replicas && v.countRacks(rest) >= min(replicas, v.countRacks(all)) {
			return rest
		}
	}
	return all
}

func (v View) countRacks(brokers []int32) int {
	racks := map[string]bool{}
	for _, id := range brokers {
		racks[v.Racks[id]] = true
	}
	return len(racks)
}

// restricts reports whether Kafka's own assignment of new partitions could break the rule. Kafka knows only of cordons.
// If the demotions are unknown, weir cannot do better than Kafka.
func (v View) restricts(replicas int) bool {
	if !v.Knows(Demotions) {
		return false
	}
	return slices.ContainsFunc(v.Demotions, func(d Demotion) bool { return d.Drained }) || len(v.candidates(replicas)) < len(v.Assignable())
}

// assignNewTopics returns an assignment or an error for each topic. The assignment is nil if Kafka may choose it, and for a topic
// that exists.
func (a *Admin) assignNewTopics(ctx context.Context, topics []kafka.Topic) (assignments [][][]int32, errs []error) {
	assignments, errs = make([][][]int32, len(topics)), make([]error, len(topics))
	v, err := a.viewForNewTopics(ctx, topics)
	if err != nil {
		return assignments, slices.Repeat([]error{err}, len(topics))
	}
	for i, t := range topics {
		if _, exists := v.Topics[t.Name]; !exists && t.Partitions > 0 && t.ReplicationFactor > 0 && v.restricts(int(t.ReplicationFactor)) {
			assignments[i], errs[i] = v.assign(t.Name, int(t.Partitions), int(t.ReplicationFactor), a.version.UsesKRaft())
			for _, replicas := range assignments[i] { // counts as load for the next topic
				v.Partitions = append(v.Partitions, Partition{Topic: t.Name, Replicas: replicas})
			}
		}
	}
	return assignments, errs
}

// viewForNewTopics omits the topics unless the placement of one of the given ones is restricted.
func (a *Admin) viewForNewTopics(ctx context.Context, topics []kafka.Topic) (View, error) {
	v, err := query(ctx, a, "fetching cluster metadata", func(client sarama.Client, _ sarama.ClusterAdmin) (v View, _ error) {
		b, err := client.Controller()
		if err != nil {
			return v, err
		}
		resp, err := b.GetMetadata(adminapi.MetadataWithoutTopics(a.access.Version))
		if err != nil || len(resp.Brokers) < 2 { // there is no choice
			return v, err
		}
		resp.Topics = nil
		return a.reader().Read(ctx, b, ViewOf(resp), Demotions)
	})
	if err != nil {
		return v, err
	}
	a.readPlacement(ctx, &v)
	if !slices.ContainsFunc(topics, func(t kafka.Topic) bool { return v.restricts(int(t.ReplicationFactor)) }) {
		return v, nil
	}
	all, err := a.View(ctx)
	all.Cordons, all.NearlyFull = v.Cordons, v.NearlyFull
	return all, err
}

// checkNotMoving returns an error if a partition of the topic is being reassigned. A KRaft controller requires as many replicas for
// new partitions as an existing one lists, which includes those that it is about to lose. Call it after reading the replicas.
func (a *Admin) checkNotMoving(ctx context.Context, topic string, partitions int) error {
	moving, err := a.Reassigning(ctx)
	if a.tolerates(err) {
		return a.checkInSync(ctx, topic)
	}
	for id := range int32(partitions) {
		p := Partition{Topic: topic, ID: id}
		if _, found := slices.BinarySearch(moving, p.String()); found {
			return hint.Wrap(fmt.Errorf("cannot add partitions to topic %s while %s is being reassigned", topic, p),
				"run the command again once `ops status` no longer lists the reassignment")
		}
	}
	return err
}

// checkInSync rules out a reassignment without listing them: a partition moves only until its new replicas are in sync.
func (a *Admin) checkInSync(ctx context.Context, topic string) error {
	v, err := a.TopicView(ctx, topic)
	if lagging := v.With(Partition.UnderReplicated); len(lagging) > 0 {
		return hint.Wrap(fmt.Errorf("cannot add partitions to topic %s: %s is under-replicated, and ruling out a reassignment requires the permission Describe on the cluster", topic, lagging[0]),
			"run the command again once `ops topic describe %s` shows all replicas in sync", topic)
	}
	return err
}

// assignNewPartitions returns the replica assignment for more partitions of a topic. Kafka's default assignment continues from the
// first partition, which can leave a broker with none. The result is nil if Kafka may choose, because too few brokers are
// running or the demotions are unknown.
func (v View) assignNewPartitions(topic string, partitions int, kraft bool) ([][]int32, error) {
	existing := v.Of(topic)
	if len(existing) == 0 || !v.Knows(Demotions) {
		return nil, nil
	}
	factor := len(existing[0].Replicas) // as Kafka requires
	if factor > len(v.Assignable()) && !v.restricts(factor) {
		return nil, nil
	}
	return v.assign(topic, partitions, factor, kraft)
}

// assign returns the replicas of new partitions, with the preferred leader first and the demoted brokers last. It favors distinct
// racks and the brokers with the fewest replicas of the topic. Like a KRaft controller, it uses brokers that are down as a last resort.
func (v View) assign(topic string, partitions, factor int, kraft bool) (added [][]int32, _ error) {
	leads, replicas, all, allLeads := map[int32]int{}, map[int32]int{}, map[int32]int{}, map[int32]int{}
	count := func(of string, assigned []int32) {
		for i, id := range assigned {
			first := 1 - min(i, 1)
			if all[id], allLeads[id] = all[id]+1, allLeads[id]+first; of == topic {
				replicas[id], leads[id] = replicas[id]+1, leads[id]+first
			}
		}
	}
	for _, p := range v.Partitions {
		count(p.Topic, p.Replicas)
	}
	pool := v.candidates(factor)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if kraft && len(pool) > 0 && len(pool) < factor && !v.Registered(id) && !v.Excluded(id) {
			pool = append(pool, id)
		}
	}
	if len(pool) < factor {
		return nil, v.tooFewBrokers(topic, factor)
	}
	unfit := map[bool]int{true: 1}
	for range partitions {
		to := []int32{slices.MinFunc(pool, func(a, b int32) int {
			return cmp.Or(cmp.Compare(unfit[v.Demoted(a)], unfit[v.Demoted(b)]), cmp.Compare(leads[a], leads[b]), cmp.Compare(replicas[a], replicas[b]),
				cmp.Compare(all[a], all[b]), cmp.Compare(allLeads[a], allLeads[b]), cmp.Compare(a, b))
		})}
		for len(to) < factor {
			free := slices.DeleteFunc(slices.Clone(pool), func(id int32) bool { return slices.Contains(to, id) })
			to = append(to, slices.MinFunc(free, func(a, b int32) int {
				return cmp.Or(cmp.Compare(v.sameRackCount(a, to), v.sameRackCount(b, to)), cmp.Compare(replicas[a], replicas[b]), cmp.Compare(all[a], all[b]), cmp.Compare(a, b))
			}))
		}
		count(topic, to)
		added = append(added, slices.Concat(v.SplitDemoted(to)))
	}
	return added, nil
}

func (v View) tooFewBrokers(topic string, factor int) error {
	need := fmt.Sprintf("topic %s needs %s", topic, phrase.Count(factor, "broker"))
	for _, d := range v.Demotions {
		if d.Drained {
			return fmt.Errorf("%s, but %w", need, v.ExclusionError(d.Broker))
		}
	}
	return fmt.Errorf("%s: %w", need, sarama.ErrInvalidReplicationFactor)
}

// sameRackCount returns how many of brokers are in the same rack as the given broker.
func (v View) sameRackCount(of int32, brokers []int32) (n int) {
	for _, id := range brokers {
		if v.Racks[of] != "" && v.Racks[id] == v.Racks[of] {
			n++
		}
	}
	return n
}

// setAssignment replaces the counts of a new topic, which must then be -1, with the replicas of each partition.
func setAssignment(detail *sarama.TopicDetail, assignment [][]int32) {
	detail.NumPartitions, detail.ReplicationFactor, detail.ReplicaAssignment = -1, -1, map[int32][]int32{}
	for i, replicas := range assignment {
		detail.ReplicaAssignment[int32(i)] = replicas
	}
}
