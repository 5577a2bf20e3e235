package reassign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// InternalReplicas is the replication factor of the internal topics in a cluster that has enough brokers.
const InternalReplicas = 3

// ProbeTopic is the topic to which ops verify writes.
const ProbeTopic = "weir-verify"

// InternalWritePause is the effect of [Run.PlanInternal] on clients. Kafka caps min.insync.replicas at the number of replicas,
// which includes the replicas that are being added.
const InternalWritePause = "if a partition has fewer than min.insync.replicas, it will reject writes while it is copied, which delays offset commits"

// InternalFactor returns the replication factor that the internal topics can have once some of the brokers have joined, or 0 if
// that is no more than before.
func InternalFactor(brokers, joined int) int {
	if joined == 0 || brokers-joined >= InternalReplicas {
		return 0
	}
	return min(brokers, InternalReplicas)
}

// PlanInternal adds replicas to Kafka's internal topics, the list of client certificates and the probe topic, if they were
// created in a smaller cluster. It removes no replica.
func (r Run) PlanInternal(ctx context.Context, factor int) (Document, error) {
	view, err := r.Session.FullView(ctx)
	if err != nil {
		return Document{}, err
	}
	factors := map[string]int{}
	for _, p := range view.Partitions {
		if (view.Topics[p.Topic].Internal || slices.Contains([]string{"__remote_log_metadata", access.CertificatesTopic, ProbeTopic}, p.Topic)) && len(p.Replicas) < factor {
			factors[p.Topic] = factor
		}
	}
	return r.planFactors(ctx, view, factors, func(m Move) bool { return len(m.To) <= len(m.From) })
}

// RaiseInternalMinISR gives Kafka's internal topics the minimum ISR that they would get if the cluster created them now.
// Kafka stores it as a topic setting. A topic that could then lose no replica keeps its value.
func (r Run) RaiseInternalMinISR(ctx context.Context, spec kafka.Spec) error {
	for _, t := range []struct{ name, key string }{{"__transaction_state", "transaction.state.log.min.isr"}, {"__share_group_state", "share.coordinator.state.topic.min.isr"}} {
		value := cmp.Or(spec.Setting(spec.Brokers[0], t.key), "2") // Kafka's default
		want, _ := strconv.Atoi(value)
		current, err := r.Session.Admin.Describe(ctx, t.name)
		if err == nil && current.MinISR(want) < want && want < int(current.ReplicationFactor) {
			err = r.Session.Admin.Change(ctx, t.name, kafka.TopicChange{Set: map[string]string{kafka.MinISRKey: value}})
		}
		if err != nil && !errors.Is(err, kafka.ErrNoTopic) {
			return err
		}
	}
	return nil
}

// PlanFactors plans the moves that give topics their replication factors.
func (r Run) PlanFactors(ctx context.Context, factors map[string]int) (Document, error) {
	view, err := r.Session.FullView(ctx)
	if err != nil {
		return Document{}, err
	}
	return r.planFactors(ctx, view, factors, func(Move) bool { return false })
}

func (r Run) planFactors(ctx context.Context, view cluster.View, factors map[string]int, skip func(Move) bool) (Document, error) {
	topics := map[int][]string{}
	for _, p := range view.Partitions {
		if n := factors[p.Topic]; n > 0 && len(p.Replicas) != n {
			topics[n] = append(topics[n], p.Topic)
		}
	}
	if len(topics) == 0 {
		return Document{}, nil
	}
	var moves []Move
	w := r.Complete(ctx, view, Request{})
	for _, n := range slices.Sorted(maps.Keys(topics)) {
		w.Topics, w.Replicas = slices.Compact(topics[n]), n
		planned, err := Plan(view, w)
		if err != nil {
			return Document{}, fmt.Errorf("change the replication factor to %d: %w", n, err)
		}
		moves = append(moves, slices.DeleteFunc(planned, skip)...)
	}
	return ShowRequested(view, moves, w.Disks, nil), nil
}

// Complete returns w with the cluster's version, brokers and disks.
func (r Run) Complete(ctx context.Context, view cluster.View, w Request) Request {
	k := r.Session.Cluster.Kafka
	w.Kafka, w.Declared = kafka.VersionOrDefault(k.Version), slices.Collect(maps.Values(k.Brokers))
	var failed map[int32]error
	w.Disks, failed = r.Session.Sizes(ctx, view.Brokers)
	for _, id := range slices.Sorted(maps.Keys(failed)) {
		r.Warn(fmt.Sprintf("cannot check the free disk space of broker %d: %v", id, failed[id]))
	}
	r.LimitDisks(view, w.Disks)
	return w
}

// FactorChanges returns the declared replication factors to which the run was changing topics. Kafka already reports the
// new factor while it copies the replicas, so a refresh finds no difference.
func (r Record) FactorChanges(declared []inventory.Topic) map[string]int {
	factors := map[string]int{}
	for _, t := range declared {
		if n := int(t.ReplicationFactor); slices.ContainsFunc(r.Moves, func(m Move) bool { return m.Topic == t.Name && len(m.To) == n && len(m.From) != n }) {
			factors[t.Name] = n
		}
	}
	return factors
}

// FactorDiffers reports whether a partition of a topic has another replication factor, or is being moved to one.
func FactorDiffers(ctx context.Context, admin *cluster.Admin, topic string, factor int) (bool, error) {
	view, err := admin.TopicView(ctx, topic)
	if err != nil || !slices.ContainsFunc(view.Partitions, func(p cluster.Partition) bool { return len(p.Replicas) != factor }) {
		return false, err
	}
	moving, err := (&Session{Conn: admin}).Reassignments(ctx) // a moving partition lists both its old and its new replicas
	return slices.ContainsFunc(view.Partitions, func(p cluster.Partition) bool {
		if i := slices.IndexFunc(moving, func(m adminapi.Reassignment) bool { return m.Topic == topic && m.Partition == p.ID }); i >= 0 {
			return len(moving[i].Target()) != factor
		}
		return len(p.Replicas) != factor
	}), err
}

// FactorBytes returns the amount of data that a new replication factor copies, if all leaders report their sizes.
func FactorBytes(ctx context.Context, admin *cluster.Admin, topic string, factor int) (bytes int64, known bool) {
	view, err := admin.TopicView(ctx, topic)
	if err != nil {
		return 0, false
	}
	sizes := admin.LeaderSizes(ctx, view, view.Partitions)
	for _, p := range view.Partitions {
		bytes += int64(max(0, factor-len(p.Replicas))) * sizes[p.String()]
	}
	return bytes, len(sizes) == len(view.Partitions)
}
