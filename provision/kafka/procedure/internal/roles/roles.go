// Package roles changes which nodes of a running KRaft cluster are controllers: from combined mode to dedicated
// controllers and back, and from one broker to another. No broker is reformatted, and no partition moves.
//
// It gathers the facts for [quorum.State.Plan], and turns the result into steps of the fleet. The declared state is applied
// after them, which stops the old controllers.
//
// This package is not part of weir's public API.
package roles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// Change makes the declared controllers the voters.
type Change struct {
	// Spec is the desired spec, with its defaults applied. Previous lists the previously declared specs.
	Spec     kafka.Spec
	Previous []kafka.Spec
	// Roll holds the brokers' health gates.
	Roll restartgate.Roll
	// OnEvent, if set, is called with each change to a machine that is not part of a step's states.
	OnEvent func(machine.Event)
}

// FinalText describes the step that comes after [Change.Steps].
const FinalText = "apply the stack file: stop the former controllers, or restart them as brokers only, and unregister them"

// electionTimeout is how long to wait for a quorum leader, which may just have been removed.
const electionTimeout = 30 * time.Second

// Steps returns the remaining steps before the declared state can be applied. It does not contact the machines in
// absent. A change that is unsupported results in a *backoff.PermanentError.
func (c Change) Steps(ctx context.Context, absent []string) ([]fleet.Step, error) {
	s, migrating := c.inspect(ctx, absent)
	if migrating || !s.NeedsPlan() {
		return nil, nil
	}
	var v cluster.View
	err := rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), func(ctx context.Context) (err error) {
		v, s, err = c.observe(ctx, s, absent)
		return err
	}, nil)
	switch machines := mismatched(s); {
	case err != nil && len(machines) > 0:
		return nil, remedy.For(remedy.StartNodes).Wrap(fmt.Errorf("cannot change the roles on %s without an active controller: %w", phrase.List(machines), err))
	case err != nil:
		return nil, ctx.Err() // no node starts with other roles, so the change may be what repairs the cluster
	}
	p := s.Plan()
	if !p.Changes || c.changesVersion(ctx) && c.OnlyRepairs(ctx, absent) { // an upgrade restarts every broker with the declared controllers
		return c.steps(v, s, quorum.Plan{ClearVotes: p.ClearVotes})
	}
	if err := c.check(ctx, s, p); err != nil {
		return nil, err
	}
	return c.steps(v, s, p)
}

// Differs reports whether any node may have other roles than the declared ones, without querying the cluster. It does
// not contact the machines in absent.
func (c Change) Differs(ctx context.Context, absent []string) bool {
	s, migrating := c.inspect(ctx, absent)
	return !migrating && s.Reassigns()
}

// OnlyRepairs reports whether every voter that has to leave the quorum is down, and all nodes keep their roles, except for
// brokers that have already left it. It ignores the previous specs, because an update can be killed before it has changed any role.
func (c Change) OnlyRepairs(ctx context.Context, absent []string) bool {
	_, running, err := c.describe(ctx)
	if err != nil {
		return false
	}
	installed, _ := c.inspect(ctx, absent)
	affectsQuorum := func(machine string) bool {
		return len(running.FormerOn(machine)) > 0 || slices.ContainsFunc(running.Nodes, func(n quorum.Node) bool { return n.Controller && n.Machine == machine })
	}
	return !slices.ContainsFunc(mismatched(installed), affectsQuorum) && !slices.ContainsFunc(running.Former(), func(r quorum.Replica) bool { return r.CaughtUp })
}

// Kind returns the kind of procedure that the declarations imply.
func (c Change) Kind() procedure.Kind {
	if c.Spec.HasDedicated() || slices.ContainsFunc(c.Previous, kafka.Spec.HasDedicated) {
		return procedure.RoleChange
	}
	return procedure.VoterChange
}

// checkOthers returns an error if the same run makes another change that cannot be combined with this kind.
func (c Change) checkOthers(ctx context.Context, kind procedure.Kind) (err error) {
	if c.changesVersion(ctx) {
		err = procedure.Check(kind, procedure.Upgrade)
	}
	return backoff.Permanent(cmp.Or(err, c.Roll.CheckDepartures(kind)))
}

// check returns an error if the cluster does not support the plan.
func (c Change) check(ctx context.Context, s quorum.State, p quorum.Plan) error {
	dedicated := c.Spec.HasDedicated() || slices.ContainsFunc(s.Former(), func(r quorum.Replica) bool { return c.Roll.Machines()[r.ID] == "" })
	kind := procedure.VoterChange
	if dedicated {
		kind = procedure.RoleChange
	}
	if err := cmp.Or(c.checkOthers(ctx, kind), restartgate.StepError(p.Refusal)); err != nil {
		return err
	}
	operation := kafka.PromoteBroker
	switch {
	case !s.Reassigns() && len(p.Swap) == 0:
		operation = kafka.ChangeVoters
	case dedicated || len(s.Former()) > 0:
		operation = kafka.ChangeRoles
	}
	if err := operation.Check(c.Roll.Admin.Version()); err != nil {
		return backoff.Permanent(err)
	}
	levels, err := c.Roll.Admin.FinalizedLevels(ctx)
	if err != nil {
		return err
	}
	if err := operation.CheckLevels(levels); err != nil || !c.Spec.StaticQuorum() {
		return backoff.Permanent(err)
	}
	return backoff.Permanent(hint.Wrap(errors.New("cannot change the controllers while the nodes are configured with a static quorum"),
		"revert this change, and remove %s from kafka.config first", kafka.VotersKey))
}

// CheckReach returns an error if a broker's machine cannot reach the declared controllers.
func (c Change) CheckReach(ctx context.Context) error {
	return c.Roll.CheckReach(ctx, c.Spec.ControllerAddresses(), "the KRaft controller listener")
}
