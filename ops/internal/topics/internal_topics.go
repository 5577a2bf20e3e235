package topics

import (
	"context"
	"slices"

	"weir/jobs/clientcert"
	"weir/jobs/kafkaclient"
	"weir/ops/internal/app"
	"weir/ops/internal/topics/reassign"
	"weir/provision/kafka/cluster"
)

// InternalReplicas is the replication factor of the internal topics in a cluster that has enough brokers.
const InternalReplicas = 3

// InternalWritePause is the effect of [ReplicateInternal] on clients. Kafka caps min.insync.replicas at the number of replicas,
// which includes those that are being added.
const InternalWritePause = "if a partition has fewer than min.insync.replicas, it will reject writes while it is copied, which delays offset commits"

// ReplicateInternal adds replicas to Kafka's internal topics, the list of client certificates and the probe topic, if they were
// created in a smaller cluster. It removes no replica. Its steps are logged as part of the current run.
func ReplicateInternal(ctx context.Context, a *app.App) error {
	confirmed := func(reassign.Document, int64) (bool, error) { // only called if there are moves
		a.Console.Warn("adding replicas to the internal topics; " + InternalWritePause)
		return true, nil
	}
	return planAndMove(ctx, a, nil, confirmed, func(run reassign.Run) (d reassign.Document, _ planner, err error) {
		view, err := fullView(ctx, run.Session)
		if err != nil {
			return d, nil, err
		}
		k := run.Session.Cluster.Kafka
		wish := reassign.Request{Replicas: min(InternalReplicas, len(k.Brokers))}
		for _, name := range view.TopicNames() {
			if (view.Topics[name].Internal || name == clientcert.Topic || name == kafkaclient.CheckTopic) && slices.ContainsFunc(view.Of(name), func(p cluster.Partition) bool { return len(p.Replicas) < wish.Replicas }) {
				wish.Topics = append(wish.Topics, name)
			}
		}
		if len(wish.Topics) == 0 {
			return d, nil, nil
		}
		moves, err := reassign.Plan(view, newRequest(ctx, run, view, wish))
		d.Moves = slices.DeleteFunc(moves, func(m reassign.Move) bool { return len(m.To) <= len(m.From) })
		return d, nil, err
	})
}
