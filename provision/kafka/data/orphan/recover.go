package orphan

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/zookeeper"
)

//go:embed ends.sh
var endsScript string

// maxPartitions keeps the transaction that creates a topic's znodes below ZooKeeper's limit of 1 MiB.
const maxPartitions = 1000

// Recovery is a plan to restore znodes from the directories of stopped brokers.
type Recovery struct {
	// Loss is nil if ZooKeeper has the cluster id.
	Loss   *Loss
	Topics []registry.RestoredTopic
	// Skipped lists the orphaned topics whose directories do not form one complete topic.
	Skipped []string

	ensemble registry.Registry
}

// PlanRecovery plans to restore the named topics, or all orphaned ones if there are no names. All brokers must be
// reachable and stopped, because a running one ignores a state with a lower znode version than it knows
// (Partition.makeLeader).
func PlanRecovery(ctx context.Context, admin *cluster.Admin, names []string) (Recovery, error) {
	l := list(ctx, admin)
	if ctx.Err() != nil {
		return Recovery{}, hint.Wrap(context.Cause(ctx), "to continue, run the command again")
	}
	if l.err != nil {
		return Recovery{}, hint.Wrap(l.err, "every broker's machine must be reachable, because it may have the only copy")
	}
	if len(l.ensemble.ZooKeeper) == 0 {
		return Recovery{}, hint.Wrap(errors.New("no broker is in ZooKeeper mode"), "for KRaft, run `ops doctor`")
	}
	if err := zookeeper.CheckAgreement(ctx, l.ensemble.Dialer, l.ensemble.ZooKeeper); err != nil {
		return Recovery{}, err
	}
	return l.plan(ctx, admin.Machines().All, names)
}

func (l listing) plan(ctx context.Context, machines []remote.Runner, names []string) (Recovery, error) {
	loss, err := l.loss(ctx)
	if err != nil {
		return Recovery{}, err
	}
	if loss != nil && (loss.foreign != "" || len(names) > 0) {
		return Recovery{}, loss.Err()
	}
	orphans, err := l.orphans(ctx)
	if err != nil {
		return Recovery{}, err
	}
	if len(names) == 0 {
		names = slices.Collect(maps.Keys(orphans))
	}
	r := Recovery{Loss: loss, ensemble: l.ensemble}
	var complete []Topic
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		switch t, found := orphans[name]; {
		case !found:
			return Recovery{}, fmt.Errorf("topic %s is in ZooKeeper, or has no directories", name)
		case t.isComplete():
			complete = append(complete, t)
		default:
			r.Skipped = append(r.Skipped, name)
		}
	}
	if loss == nil && len(complete) == 0 {
		return r, nil
	}
	ends, err := l.readEnds(ctx, machines, complete)
	if err != nil {
		return Recovery{}, hint.Wrap(err, "stop all brokers first with %s", opsExec(l.machines, "systemctl stop "+kafka.Unit))
	}
	for _, t := range complete {
		r.Topics = append(r.Topics, t.restored(ends))
	}
	return r, nil
}

// isComplete reports whether the directories have every partition of one topic, and at most one on each broker.
func (t Topic) isComplete() bool {
	id := ""
	brokers := map[int32][]int32{}
	for _, r := range t.listing.byTopic[t.Name] {
		id = cmp.Or(id, r.topicID)
		if (r.topicID != "" && r.topicID != id) || slices.Contains(brokers[r.partition], r.broker) {
			return false
		}
		brokers[r.partition] = append(brokers[r.partition], r.broker)
	}
	last := slices.Max(slices.Collect(maps.Keys(brokers)))
	return int(last) == len(brokers)-1 && len(brokers) <= maxPartitions
}

// logEnd describes the end of a replica's log.
type logEnd struct {
	offset int64
	// epoch is the leader epoch of the last record, and highestEpoch the highest one that the replica has seen.
	epoch, highestEpoch int32
}

// readEnds reads the ends of the topics' logs. It fails unless every broker is stopped.
func (l listing) readEnds(ctx context.Context, machines []remote.Runner, topics []Topic) (map[replica]logEnd, error) {
	byMachine := map[string][]replica{}
	for _, t := range topics {
		for _, r := range l.byTopic[t.Name] {
			byMachine[r.machine] = append(byMachine[r.machine], r)
		}
	}
	found, errs := parallel.Try(machines, func(on remote.Runner) (map[replica]logEnd, error) {
		return readEndsOn(ctx, on, byMachine[on.Machine()])
	})
	all := map[replica]logEnd{}
	for _, ends := range found {
		maps.Copy(all, ends)
	}
	return all, cmp.Or(errs...)
}

func readEndsOn(ctx context.Context, on remote.Runner, replicas []replica) (map[replica]logEnd, error) {
	var dirs strings.Builder
	for _, r := range replicas {
		dirs.WriteString(r.dir + "\n")
	}
	result, err := on.Run(ctx, remote.Script{
		Step: "read the ends of the logs", Text: "unit=" + kafka.Unit + "\n" + endsScript, Root: true,
		Stdin: strings.NewReader(dirs.String()),
	})
	if err != nil {
		return nil, err
	}
	ends := map[replica]logEnd{}
	output := strings.NewReader(string(result.Stdout))
	for _, r := range replicas {
		var end logEnd
		if _, err := fmt.Fscanf(output, "%d %d %d\n", &end.offset, &end.epoch, &end.highestEpoch); err != nil {
			return nil, fmt.Errorf("machine %s: read the end of %s: %w", on.Machine(), remote.Plain(r.dir), err)
		}
		ends[r] = end
	}
	return ends, nil
}

// restored returns the znodes of a complete topic. They include the partitions' states, because a controller would
// begin again at leader epoch 0, and count every replica as in sync.
func (t Topic) restored(ends map[replica]logEnd) registry.RestoredTopic {
	restored := registry.RestoredTopic{
		Name: t.Name, Config: t.cautiousConfig(), States: map[int32]registry.PartitionState{},
		Assignment: registry.Assignment{Version: 1, Partitions: map[int32][]int32{}},
	}
	mostCompleteFirst := func(a, b replica) int {
		return cmp.Or(cmp.Compare(ends[b].epoch, ends[a].epoch), cmp.Compare(ends[b].offset, ends[a].offset))
	}
	a := &restored.Assignment
	for _, r := range slices.SortedStableFunc(slices.Values(t.listing.byTopic[t.Name]), mostCompleteFirst) {
		if r.topicID != "" {
			a.TopicID = r.topicID
			a.Version = 3
		}
		state, known := restored.States[r.partition]
		if !known {
			state.Leader = r.broker
		}
		state.Epoch = max(state.Epoch, ends[r].highestEpoch+1)
		restored.States[r.partition] = state
		a.Partitions[r.partition] = append(a.Partitions[r.partition], r.broker)
	}
	for p, brokers := range a.Partitions {
		slices.Sort(brokers) // the directories do not record the order, so spread the preferred leaders
		first := int(p) % len(brokers)
		a.Partitions[p] = slices.Concat(brokers[first:], brokers[:first])
	}
	return restored
}

// cautiousConfig returns settings under which a topic keeps all its records, whatever the brokers' defaults are.
func (t Topic) cautiousConfig() map[string]string {
	if policy := internaltopic.Policy(t.Name); policy == "compact" {
		// Kafka and weir give such topics smaller segments, so that compaction keeps them quick to load.
		return map[string]string{"cleanup.policy": policy, "segment.bytes": "104857600"}
	}
	forever := "-1"
	if len(t.listing.clusterIDs) == 0 { // Kafka 0.8 rejects -1
		forever = "9223372036854775807"
	}
	return map[string]string{"cleanup.policy": "delete", "retention.ms": forever, "retention.bytes": "-1"}
}

// Declare gives a topic whose settings are lost its declared settings, except for the retention and the cleanup policy.
// The lost values may have differed from the declared ones.
func (r Recovery) Declare(topic string, config map[string]string) {
	i := slices.IndexFunc(r.Topics, func(t registry.RestoredTopic) bool { return t.Name == topic })
	if i < 0 || internaltopic.Policy(topic) != "" {
		return
	}
	cautious := r.Topics[i].Config
	for key, value := range config {
		if _, decided := cautious[key]; !decided {
			cautious[key] = value
		}
	}
}

// Compact makes a topic whose settings are lost a compacted one. Its owner must need only the last record of each key.
func (r Recovery) Compact(topic string) {
	for _, t := range r.Topics {
		if t.Name == topic {
			t.Config["cleanup.policy"] = "compact"
		}
	}
}

// Run writes the znodes, and calls done after each topic. The cluster id comes last, so that no broker can start
// after an interruption. A new plan then has the rest.
func (r Recovery) Run(ctx context.Context, done func(topic string, keptSettings bool)) error {
	for _, t := range r.Topics {
		kept, err := r.ensemble.RestoreTopic(ctx, t)
		if err != nil {
			return fmt.Errorf("restore topic %s: %w", t.Name, err)
		}
		done(t.Name, kept)
	}
	if r.Loss == nil {
		return nil
	}
	// A new producer with an old one's id would have its batches acknowledged as duplicates, and dropped. No cluster
	// has issued an id for every microsecond since 1970.
	return r.ensemble.RestoreIdentity(ctx, r.Loss.ClusterID, time.Now().UnixMicro())
}
