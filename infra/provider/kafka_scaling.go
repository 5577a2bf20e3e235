package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/config"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/workstation/consent"
	"weir/provision/workstation/runlog"
)

// brokerChange is the part of a Kafka resource's update that its cluster's [Rebalance] needs.
type brokerChange struct {
	// declared holds the checked inputs, and applied the arguments of the last update that finished, if this run updates the brokers.
	declared, applied *KafkaArgs
	// pending is true in the preview of a change, when the declared brokers may not be running.
	pending bool
}

// Check also records the inputs for the cluster's Rebalance resource.
func (k Kafka) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[KafkaArgs], error) {
	res, err := k.Resource.Check(ctx, req)
	if policy := res.Inputs.balance(); !slices.Contains([]string{config.AskToBalance, config.AlwaysBalance, config.NeverBalance}, policy) {
		res.Failures = append(res.Failures, p.CheckFailure{Property: "balance", Reason: fmt.Sprintf("must be ask, always or never, got %q", policy)})
	}
	if err == nil && len(res.Failures) == 0 {
		k.env.brokers.Store(kafkaIdentity(res.Inputs.Cluster), brokerChange{declared: &res.Inputs})
	}
	return res, err
}

// Create installs the brokers. If it takes them over from a renamed or replaced resource, none may leave, because only Update checks that.
func (k Kafka) Create(ctx context.Context, req infer.CreateRequest[KafkaArgs]) (infer.CreateResponse[KafkaState], error) {
	k.env.brokers.Store(kafkaIdentity(req.Inputs.Cluster), brokerChange{declared: &req.Inputs, pending: req.DryRun})
	was := update.Predecessor[KafkaState](ctx, k.env.update)
	if left := without(was.brokerIDs(), req.Inputs.brokerIDs()); len(left) > 0 {
		return infer.CreateResponse[KafkaState]{}, hint.Wrap(fmt.Errorf("cannot remove broker %d while the cluster's resource is renamed or replaced", left[0]),
			"make the two changes in separate updates")
	}
	return k.Resource.Create(ctx, req)
}

// plannedDrainKey is the context key for [policy.Change.PlannedDrain].
type plannedDrainKey struct{}

// Update first drains the brokers that leave, if that is allowed. A drain that fails only warns, because the guard decides from
// the cluster whether they can be removed, and names the remedy.
func (k Kafka) Update(ctx context.Context, req infer.UpdateRequest[KafkaArgs, KafkaState]) (res infer.UpdateResponse[KafkaState], err error) {
	previous, err := k.AppliedArgs(&req.State)
	if err != nil {
		return res, err
	}
	change := brokerChange{&req.Inputs, previous[len(previous)-1], req.DryRun}
	k.env.brokers.Store(kafkaIdentity(req.Inputs.Cluster), change)
	defer func() {
		if err == nil && k.env.Driver == PulumiCLI {
			change.suggestFinalization(ctx)
		}
	}()
	leaving := change.leaving(ctx, previous)
	if len(leaving) == 0 || k.env.Repair != nil {
		return k.Resource.Update(ctx, req)
	}
	machines := slices.Sorted(maps.Keys(leaving))
	allowed := req.Inputs.balance() == config.AlwaysBalance || !slices.ContainsFunc(machines, func(name string) bool { return !consent.Covers(k.env.Drain, name) })
	proposal, err := k.env.drain(ctx, change, leaving, req.DryRun || !allowed)
	if err := warnIfMoveFailed(ctx, err, "the drain did not complete; if a broker is down, run `ops repair` first"); err != nil {
		return res, err
	}
	if proposal != nil && allowed {
		recorder.Propose(ctx, runlog.Plan{Drain: proposal}, "the update first drains "+reassign.NameBrokers(proposal.Brokers), proposal)
		ctx = context.WithValue(ctx, plannedDrainKey{}, proposal.Brokers)
	}
	if res, err = k.Resource.Update(ctx, req); proposal != nil && !allowed {
		err = hint.Wrap(err, "to let the update drain %s (%s), run `ops up --drain %s`", reassign.NameBrokers(proposal.Brokers), proposal.Summary, strings.Join(machines, ","))
	}
	return res, err
}

// suggestFinalization names the second step of an upgrade, for which ops up prompts.
func (c brokerChange) suggestFinalization(ctx context.Context) {
	if c.pending || c.declared.Spec().Mode != kafka.KRaft || c.declared.RaiseLevels {
		return
	}
	if c.applied.Software().Version != c.declared.Software().Version {
		recorder.Warn(ctx, "the feature levels are unchanged; once you no longer need to downgrade, raise any that the new version adds with `ops up --yes-finalize`")
	}
}

// leaving returns the IDs of the removed brokers by machine, unless the change rules out a drain.
func (c brokerChange) leaving(ctx context.Context, previous []*KafkaArgs) map[string]int32 {
	if len(c.declared.Brokers) == 0 || c.declared.balance() == config.NeverBalance || !c.applied.canReassign() { // an unknown list is empty
		return nil
	}
	var earlier []procedure.Layout
	for _, d := range kafkaDeclarations(previous) {
		earlier = append(earlier, procedure.DeclaredLayout(d))
	}
	target := procedure.DeclaredLayout(c.declared.declaration())
	leaving := target.Leaving(earlier...)
	if err := procedure.CheckDrain(target, earlier[len(earlier)-1], earlier...); err != nil && len(leaving) > 0 {
		if len(target.Leaving(earlier[len(earlier)-1])) > 0 { // a broker that an unfinished update has added is usually empty
			recorder.Warn(ctx, fmt.Sprintf("not draining %s: %s", reassign.NameBrokers(sortedIDs(leaving)), hint.Message(err)))
		}
		return nil
	}
	return leaving
}

func sortedIDs(brokers map[string]int32) []int32 {
	return slices.Compact(slices.Sorted(maps.Values(brokers)))
}

// drain moves all replicas off the leaving brokers, or only proposes that.
func (e *Env) drain(ctx context.Context, c brokerChange, leaving map[string]int32, propose bool) (*reassign.Proposal, error) {
	run, err := e.brokerMoves(ctx, c.applied, c.declared)
	if err != nil {
		return nil, err
	}
	run.Drain = sortedIDs(leaving)
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	if view, err := run.Session.View(limited); err != nil || (reassign.Request{Remove: run.Drain}).Drained(view) {
		return nil, err
	}
	if propose {
		return run.ProposeDrain(ctx)
	}
	return nil, e.move(ctx, run, func(run reassign.Run) (reassign.Document, reassign.Planner, error) { return run.PlanDrain(ctx) })
}

func (k *KafkaArgs) balance() string { return cmp.Or(value(k.Balance), config.AskToBalance) }

func (k *KafkaArgs) canReassign() bool {
	return kafka.VersionOrDefault(k.Software().Version).Features.Has(kafka.ReplicaMoves)
}

// admin returns a client for brokers that run with these arguments.
func (k *KafkaArgs) admin(e *Env) (*cluster.Admin, error) {
	d := k.declaration()
	admin, _, err := e.clients().ForChange(kafka.VersionOrDefault(d.Spec.Version).In(d.Spec.Mode), d, []kafka.Declaration{d})
	return admin, err
}

// brokerMoves returns a reassignment among the running brokers, with the declared options.
func (e *Env) brokerMoves(ctx context.Context, running, declared *KafkaArgs) (reassign.Run, error) {
	d := running.declaration()
	admin, err := running.admin(e)
	if err != nil {
		return reassign.Run{}, err
	}
	brokers := procedure.DeclaredLayout(d).Brokers
	c := inventory.Cluster{Kafka: &inventory.Kafka{
		Version: d.Spec.Version, Brokers: brokers, NoReceipt: !valueOr(declared.Receipt, true), Throttles: kafka.DeclaredThrottles(d.Spec.Config),
	}}
	for name := range declared.TopicMinInsyncReplicas {
		c.Topics = append(c.Topics, inventory.Topic{Name: name})
	}
	slices.SortFunc(c.Topics, func(a, b inventory.Topic) int { return strings.Compare(a.Name, b.Name) })
	maps.DeleteFunc(d.Hosts, func(name string, _ remote.Host) bool { _, isBroker := brokers[name]; return !isBroker })
	run := e.newMoves(ctx, admin, c, d.Hosts, reassign.QuietThrottle)
	if value(declared.BalanceTraffic) && e.Sampler != nil {
		run.Sampler, run.SampleDuration = e.Sampler, reassign.DefaultSampleDuration
	}
	return run, nil
}

// brokersBehind returns the inputs of the Kafka resource that declares a broker, or nil.
func (e *Env) brokersBehind(ref BrokerRef) *KafkaArgs {
	for change := range e.brokers.Values {
		k := change.declared
		if slices.ContainsFunc(k.Brokers, func(b KafkaBroker) bool {
			return b.Machine == ref.Machine && reflect.DeepEqual(b.Connection, ref.Connection)
		}) {
			return k
		}
	}
	return nil
}
