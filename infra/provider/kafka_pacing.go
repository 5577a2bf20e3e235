package provider

import (
	"context"
	"maps"
	"slices"

	"weir/infra/provider/internal/recorder"
	"weir/provision/fleet"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
)

func (k *KafkaArgs) pacing(ctx context.Context, env *Env) fleet.Pacing {
	brokers := map[string]restartgate.PacedBroker{}
	for _, b := range k.Brokers {
		brokers[b.Machine] = restartgate.PacedBroker{ID: int32(b.ID), Address: b.Address, Host: b.Connection.Host(b.Machine)}
	}
	return restartgate.Pacing{
		MinHealthySeconds: k.MinHealthySeconds, HookTimeoutSeconds: k.HookTimeoutSeconds,
		BeforeRestart: k.BeforeRestart, AfterRestart: k.AfterRestart,
		Stack: recorder.From(ctx).Stack(), Dir: env.Project,
	}.For(brokers)
}

// dueHooks reports each afterRestart hook that an interrupted run has omitted as drift, so that the next update runs it even
// if nothing else differs.
func (k *KafkaArgs) dueHooks(ctx context.Context, env *Env) map[string][]machine.Difference {
	pacing, unreachable := k.pacing(ctx, env), k.UnreachableMachines()
	reachable := slices.DeleteFunc(slices.Sorted(maps.Keys(pacing.Servers)), func(name string) bool { _, down := unreachable[name]; return down })
	due, err := env.Fleet.DueHooks(ctx, pacing, reachable)
	if err != nil {
		recorder.Warn(ctx, err.Error())
	}
	found := map[string][]machine.Difference{}
	for name := range due {
		found[name] = []machine.Difference{{Kind: "hook", Target: "kafka.afterRestart", Found: "not completed", Expected: "completed"}}
	}
	return found
}
