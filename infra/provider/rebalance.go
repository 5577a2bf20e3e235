package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/config"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/hint"
	"weir/provision/workstation/consent"
)

// Rebalance is the phase of an update that moves replicas to new brokers, as their Kafka resource allows, and cleans up after
// interrupted reassignments. It follows that resource, so that the state lists a broker before it gets replicas.
type Rebalance struct{ env *Env }

const rebalanceKind update.Kind = "Rebalance"

func (r Rebalance) descriptor() descriptor {
	return descriptor{resource: infer.Resource(&r), rules: update.Rules{Diff: r.diff}}
}

// RebalanceArgs selects the brokers.
type RebalanceArgs struct {
	// The cluster of a Kafka resource that the same provider has updated before.
	Cluster string `pulumi:"cluster"`
}

// RebalanceState holds the brokers that are no longer new.
type RebalanceState struct {
	RebalanceArgs
	// The IDs of the brokers that need no further attempt. Any other broker is new.
	Known []int `pulumi:"known,optional"`
	// The IDs of the known brokers that got no replicas, because $WEIR_REBALANCE was not set.
	Unconfirmed []int `pulumi:"unconfirmed,optional"`
	// The reason why the last rebalance did not complete.
	Failure *string `pulumi:"failure,optional"`
}

var _ infer.CustomUpdate[RebalanceArgs, RebalanceState] = Rebalance{}

// Create regards the brokers of earlier updates as known, so that an upgrade of weir moves nothing.
func (r Rebalance) Create(ctx context.Context, req infer.CreateRequest[RebalanceArgs]) (infer.CreateResponse[RebalanceState], error) {
	state, err := r.run(ctx, RebalanceState{RebalanceArgs: req.Inputs}, req.DryRun)
	if err != nil && !req.DryRun {
		err = lifecycle.UnfinishedError(hint.Message(err))
	}
	return infer.CreateResponse[RebalanceState]{ID: req.Name, Output: state}, err
}

// Update runs the phase again.
func (r Rebalance) Update(ctx context.Context, req infer.UpdateRequest[RebalanceArgs, RebalanceState]) (infer.UpdateResponse[RebalanceState], error) {
	req.State.RebalanceArgs = req.Inputs
	state, err := r.run(ctx, req.State, req.DryRun)
	return infer.UpdateResponse[RebalanceState]{Output: state}, err
}

// brokers returns false if the phase has to be skipped. cluster is empty while it is unknown.
func (r Rebalance) brokers(ctx context.Context, cluster string) (c brokerChange, runs bool, err error) {
	if cluster == "" || (r.env.Repair != nil && r.env.Repair.CertificatesOnly) {
		return c, false, nil
	}
	c, err = r.env.brokers.From(r.env.update, kafkaIdentity(cluster))
	if errors.Is(err, update.ErrNotChecked) {
		recorder.Warn(ctx, "no replicas are moved, because "+err.Error()+"; any pending rebalance waits for an update that does")
		return c, false, nil
	}
	return c, err == nil && len(c.declared.Brokers) > 0 && c.declared.canReassign(), err
}

func (r Rebalance) diff(ctx context.Context, req p.DiffRequest, _ update.Diff) (p.DiffResponse, error) {
	ctx, _ = r.env.Runs.Open(ctx, req.Urn, false)
	c, runs, err := r.brokers(ctx, adapter.TextAt(req.Inputs, "cluster"))
	return p.DiffResponse{HasChanges: runs && r.isDue(ctx, c, adapter.Decode[RebalanceState](req.State))}, err
}

// isDue reports whether the phase has anything to do. It leaves an unreachable cluster to the health checks.
func (r Rebalance) isDue(ctx context.Context, c brokerChange, state RebalanceState) bool {
	if r.env.Repair == nil && (!slices.Equal(state.Known, c.declared.brokerIDs()) || state.Failure != nil || len(state.Unconfirmed) > 0 && r.allowed(c.declared)) {
		return true
	}
	if c.pending {
		return false // the update decides again
	}
	run, err := r.env.brokerMoves(ctx, c.declared, c.declared)
	if err != nil {
		return false
	}
	left, demoted := leftovers(ctx, run.Session)
	if slices.ContainsFunc(left.Joining, func(id int32) bool { return slices.Contains(state.Unconfirmed, int(id)) }) { // its consent was for one run
		recorder.Warn(ctx, "the rebalance onto "+reassign.NameBrokers(left.Joining)+" is unfinished; to resume it, run `ops up --yes-rebalance`")
	}
	return !left.Empty() || demoted
}

// leftovers returns the record of an earlier reassignment, and whether a demotion is outdated.
func leftovers(ctx context.Context, s *reassign.Session) (left reassign.Record, demoted bool) {
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	var reading sync.WaitGroup
	reading.Go(func() { left = s.ReadRecord(ctx) })
	demoted, _ = demotion.Outdated(ctx, s.Admin)
	reading.Wait()
	return left, demoted
}

func (r Rebalance) allowed(k *KafkaArgs) bool {
	return k.balance() == config.AlwaysBalance || k.balance() == config.AskToBalance && consent.Covers(r.env.Rebalance, k.Cluster)
}

func (r Rebalance) run(ctx context.Context, state RebalanceState, preview bool) (RebalanceState, error) {
	c, runs, err := r.brokers(ctx, state.Cluster)
	if !runs || c.pending && c.applied == nil {
		return state, err
	}
	if len(state.Known) == 0 {
		state.Known = without(cmp.Or(c.applied, c.declared).brokerIDs(), r.legacyJoined(ctx))
	}
	running := c.declared
	if c.pending {
		running = c.applied
	}
	run, err := r.env.brokerMoves(ctx, running, c.declared)
	if err == nil && !preview {
		err = r.cleanUp(ctx, run)
	}
	if err != nil || r.env.Repair != nil {
		return state, err
	}
	s := r.scaleOut(c.declared, state, run)
	if preview {
		s.preview(ctx)
		return state, ctx.Err()
	}
	if err := s.apply(ctx); err != nil {
		state.Failure = new(err.Error())
		return state, warnIfMoveFailed(ctx, err, "all other changes were applied; to resume the rebalance, run "+s.command())
	}
	_ = os.Remove(r.legacyFile(ctx)) // usually missing
	return s.result, nil
}

// cleanUp completes a change of replication factors that a killed run has begun, removes that run's throttles and cordons, and
// applies the demotions to the topics that clients have created.
func (r Rebalance) cleanUp(ctx context.Context, run reassign.Run) error {
	left, demoted := leftovers(ctx, run.Session)
	if !left.Empty() {
		const next = "cleanup after an earlier reassignment failed; remove leftover throttles with `ops topic reassign --remove-throttles`"
		if err := warnIfMoveFailed(ctx, r.resume(ctx, run, left), next); err != nil {
			return err
		}
	}
	if !demoted && left.Empty() {
		return nil
	}
	return warnIfMoveFailed(ctx, demotion.Update(ctx, run.Session.Admin, run.OnResult, run.Warn), "a broker in maintenance may lead partitions; to check, run `ops status`")
}

func (r Rebalance) resume(ctx context.Context, run reassign.Run, left reassign.Record) (err error) {
	var declared []inventory.Topic
	for _, inputs := range r.env.update.Declared.InScope(ctx, topicKind) {
		t := adapter.Decode[TopicArgs](inputs)
		declared = append(declared, inventory.Topic{Name: t.Name, ReplicationFactor: int16(t.ReplicationFactor)})
	}
	if factors := left.FactorChanges(declared); len(factors) > 0 {
		run.Rate = reassign.DefaultThrottle
		err = r.env.move(ctx, run, func(run reassign.Run) (reassign.Document, reassign.Planner, error) {
			return once(run.PlanFactors(ctx, factors))
		})
	} else {
		run.OnResult = run.Warn // the cleanup is in no plan
		err = r.env.withRecord(ctx, run, func(run reassign.Run, left reassign.Record) error { return run.ResumeIfIdle(ctx, left) })
	}
	if errors.As(err, new(*reassign.BusyError)) { // that run is still using the record
		return nil
	}
	return err
}

// legacyJoined returns the brokers whose rebalance an earlier version of weir has left unfinished.
func (r Rebalance) legacyJoined(ctx context.Context) (ids []int) {
	if text, err := os.ReadFile(r.legacyFile(ctx)); err != nil || json.Unmarshal(text, &ids) != nil {
		return nil
	}
	return ids
}

func (r Rebalance) legacyFile(ctx context.Context) string {
	if dir := r.env.stackDir(ctx); dir != "" && update.Scope(ctx) == "" {
		return filepath.Join(dir, "joined.json")
	}
	return ""
}

func (k *KafkaArgs) brokerIDs() (ids []int) {
	for _, b := range k.Brokers {
		ids = append(ids, b.ID)
	}
	return slices.Sorted(slices.Values(ids))
}

func without(ids, others []int) []int {
	return slices.DeleteFunc(slices.Clone(ids), func(id int) bool { return slices.Contains(others, id) })
}
