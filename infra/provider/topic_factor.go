package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

func (t Topic) mayReassign(a TopicArgs) bool {
	version := kafka.VersionOrDefault(valueOr(a.KafkaVersion, kafka.DefaultVersion))
	return len(a.Brokers) > 0 && !value(a.KeepReplicationFactor) && !t.env.Repair.keepsTopic(a.Name) && version.Features.Has(kafka.ReplicaMoves)
}

// factorEdited reports whether the program has changed the replication factor, now or in an unfinished update.
func (s TopicState) factorEdited(now TopicArgs) bool {
	return cmp.Or(s.Applied, s.shape()).ReplicationFactor != now.ReplicationFactor || value(s.Reassigning)
}

// reassign gives every partition the declared replication factor. It marks the state if that fails.
func (t Topic) reassign(ctx context.Context, state *TopicState) error {
	err := t.changeFactor(ctx, state.TopicArgs)
	if err == nil {
		return nil
	}
	err = hint.Wrap(fmt.Errorf("cannot reassign the replicas of %s: %w", state.Name, err), "to retry, run `ops up`")
	recorder.From(ctx).Failed(err)
	state.Reassigning = new(true)
	return lifecycle.UnfinishedError(hint.Message(err))
}

func (t Topic) changeFactor(ctx context.Context, a TopicArgs) error {
	admin, err := a.admin(ctx, t.env)
	if err != nil {
		return err
	}
	if differs, err := reassign.FactorDiffers(ctx, admin, a.Name, a.ReplicationFactor); err != nil || !differs {
		return err
	}
	run, err := t.moves(ctx, admin, a)
	if err != nil {
		return err
	}
	t.env.update.Moves.Add(admin, a.Name, a.ReplicationFactor)
	return t.env.move(ctx, run, func(run reassign.Run) (reassign.Document, reassign.Planner, error) {
		factors := map[string]int{a.Name: a.ReplicationFactor}
		maps.Copy(factors, t.env.update.Moves.Take(admin))
		return once(run.PlanFactors(ctx, factors))
	})
}

// moves returns a reassignment in a topic's cluster. Its inputs list only some of the brokers, so the others come from the
// Kafka resource of the same program, or else from the metadata.
func (t Topic) moves(ctx context.Context, admin *cluster.Admin, a TopicArgs) (reassign.Run, error) {
	declared := []inventory.Topic{{Name: a.Name, Config: a.Config}}
	if k := t.env.brokersBehind(a.Brokers[0]); k != nil {
		run, err := t.env.brokerMoves(ctx, k, k)
		if err == nil {
			run.Rate, run.Session.Cluster.Topics = reassign.DefaultThrottle, declared
		}
		return run, err
	}
	view, err := admin.View(ctx)
	brokers, hosts := map[string]int32{}, map[string]remote.Host{}
	for id, address := range view.Brokers {
		brokers[address] = id
	}
	for _, b := range a.Brokers {
		hosts[b.Machine] = b.Connection.Host(b.Machine)
	}
	c := inventory.Cluster{Kafka: &inventory.Kafka{Version: admin.Version().Name, Brokers: brokers}, Topics: declared}
	return t.env.newMoves(ctx, admin, c, hosts, reassign.DefaultThrottle), err
}

// previewReassignment adds the amount of data to the step that changes the replication factor, if the brokers report it.
func (t Topic) previewReassignment(ctx context.Context, want, current TopicArgs, step *machine.Step) {
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	current.Brokers, _ = t.env.existingBrokers(current.Brokers)
	if admin, err := current.admin(ctx, t.env); err == nil {
		if bytes, known := reassign.FactorBytes(limited, admin, want.Name, want.ReplicationFactor); known {
			step.Detail += " that copies " + phrase.Bytes(bytes)
		}
	}
	if want.ReplicationFactor > current.ReplicationFactor && current.ReplicationFactor < want.topic().MinISR(2) { // weir's default for three brokers
		recorder.Warn(ctx, "a partition of "+want.Name+" will reject writes while it is copied, if it has fewer replicas than min.insync.replicas")
	}
	if t.env.Driver == PulumiCLI {
		recorder.Warn(ctx, "the update changes topic "+want.Name+" from "+step.Detail)
	}
}
