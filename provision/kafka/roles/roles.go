// Package roles changes which nodes of a running KRaft cluster are controllers: from combined mode to dedicated
// controllers and back, and from one broker to another. No broker is reformatted, and no partition moves.
//
// A node that is not a voter finds a new leader only through the controller.quorum.bootstrap.servers that it was
// started with, and a voter that is restarted as a broker only exits. A change therefore has this order:
//
//  1. The new controllers start and become voters.
//  2. Brokers that know too few of them restart with their addresses.
//  3. If an old and a new controller need the same port on one machine, they are swapped, one machine at a time.
//  4. The remaining old controllers leave the quorum.
//  5. The declared state is applied, which stops the old controllers.
//
// The steps are derived from the running cluster, so an interrupted change can be resumed or reverted.
//
// This package is not part of weir's public API.
package roles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/hint"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/rolling"
	"weir/provision/machine"
	"weir/provision/phrase"
	"weir/provision/progress"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Change makes the declared controllers the voters.
type Change struct {
	// Spec is the desired spec, with its defaults applied. Previous lists the previously declared specs.
	Spec     kafka.Spec
	Previous []kafka.Spec
	// Roll holds the brokers' health gates.
	Roll rolling.Roll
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
	installed := c.inspect(ctx, absent)
	reassigned := c.differs(installed)
	if installed.migrating || !reassigned && !c.mayStrand() && len(installed.ownVote) == 0 {
		return nil, nil
	}
	var obs observation
	err := rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), func(ctx context.Context) (err error) {
		obs, err = c.observe(ctx, absent)
		return err
	}, nil)
	switch {
	case err != nil && len(installed.mismatched) > 0:
		return nil, rolling.NeedsQuorum(fmt.Errorf("cannot change the roles on %s without an active controller: %w", phrase.List(installed.mismatched), err))
	case err != nil:
		return nil, ctx.Err() // no node starts with other roles, so the change may be what repairs the cluster
	}
	p, first := c.plan(obs), c.clearVoteSteps(obs.View, installed.ownVote)
	if p.empty() || !reassigned && (len(p.refresh) == 0 || !c.mayStrand()) {
		return first, nil
	}
	if c.changesVersion(ctx) && c.OnlyRepairs(ctx, absent) { // the upgrade restarts every broker with the declared controllers
		return first, nil
	}
	if err := c.check(ctx, p, reassigned); err != nil {
		return nil, err
	}
	if !reassigned { // only departing controllers are left, and the last step removes each one just before it stops
		p.former = nil
	}
	if stranded := c.stranded(ctx, obs.View); len(stranded) > 0 {
		first = append(first, c.stopStep(stranded))
	}
	steps, err := c.steps(p)
	return append(first, steps...), err
}

// Differs reports whether any node may have other roles than the declared ones, without querying the cluster. It does
// not contact the machines in absent.
func (c Change) Differs(ctx context.Context, absent []string) bool {
	return c.differs(c.inspect(ctx, absent))
}

// OnlyRepairs reports whether all nodes keep their roles, and every voter that has to leave the quorum is down. It
// ignores the previous specs, because an update can be killed before it has changed any role.
func (c Change) OnlyRepairs(ctx context.Context, absent []string) bool {
	v, err := c.Roll.Admin.View(ctx)
	return err == nil && len(c.inspect(ctx, absent).mismatched) == 0 && !slices.ContainsFunc(c.former(v), func(f voter) bool { return cluster.CaughtUp(f.QuorumReplica) })
}

func (c Change) differs(installed installation) bool {
	return !installed.migrating && (c.switched() || len(installed.mismatched) > 0)
}

// switched reports whether only one of the declared spec and a previous one has dedicated controllers.
func (c Change) switched() bool {
	return slices.ContainsFunc(c.Previous, func(s kafka.Spec) bool { return s.HasDedicated() != c.Spec.HasDedicated() })
}

// mayStrand reports whether departing nodes could be the only bootstrap controllers that a broker-only node knows.
// The nodes of a static quorum have no bootstrap controllers, and its voters cannot leave.
func (c Change) mayStrand() bool {
	removes := slices.ContainsFunc(slices.Collect(maps.Values(c.Roll.Leaving)), func(l rolling.DepartingBroker) bool { return !l.Replaced })
	return !c.Spec.StaticQuorum() && (len(c.Spec.BrokerOnly()) > 0 && removes || c.removesControllers())
}

// removesControllers reports whether a dedicated controller is no longer declared.
func (c Change) removesControllers() bool {
	return slices.ContainsFunc(c.Previous, func(was kafka.Spec) bool {
		return slices.ContainsFunc(was.Controllers, func(before kafka.Controller) bool {
			return !slices.ContainsFunc(c.Spec.Controllers, func(now kafka.Controller) bool { return now.ID == before.ID })
		})
	})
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

// check returns an error if the cluster does not support the plan. reassigned is false if all nodes keep their roles.
func (c Change) check(ctx context.Context, p plan, reassigned bool) error {
	dedicated := c.Spec.HasDedicated() || slices.ContainsFunc(p.former, func(v voter) bool { return !v.isBroker })
	kind := procedure.VoterChange
	if dedicated {
		kind = procedure.RoleChange
	}
	if err := c.checkOthers(ctx, kind); err != nil {
		return err
	}
	if len(p.swap) > 0 && p.peak == 1 {
		return backoff.Permanent(hint.Wrap(fmt.Errorf("cannot replace the only controller with another one on %s, because both need port %d", p.swap[0], c.Spec.ControllerPort),
			"declare a controller on another machine as well, and run `ops up`; after a quorum recovery, revert this change until the lost nodes are rebuilt"))
	}
	operation := kafka.PromoteBroker
	switch {
	case !reassigned && len(p.swap) == 0:
		operation = kafka.ChangeVoters
	case dedicated || len(p.former) > 0:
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

// steps converts a plan to steps.
func (c Change) steps(p plan) (steps []fleet.Step, err error) {
	all, err := kafka.States(c.Spec.WithFormerControllers(p.addresses))
	if err != nil {
		return nil, err
	}
	admit := func(text string, machines []string) fleet.Step {
		states := map[string]machine.State{}
		for _, name := range machines {
			states[name] = all[name]
		}
		return fleet.Step{Text: fmt.Sprintf(text, phrase.List(machines)), States: states, Gates: c.newAdmitGates(p.cluster, machines)}
	}
	if len(p.restore) > 0 {
		step := admit("start the brokers on %s with their declared roles", p.restore)
		step.Gates = restoreGates{c.newAdmitGates(p.cluster, p.restore)}
		steps = append(steps, step)
	}
	if len(p.down) > 0 {
		steps = append(steps, fleet.Step{Text: "wait for the brokers on " + phrase.List(p.down), Do: c.awaitBrokers})
	}
	if len(p.join) > 0 && c.Spec.HasDedicated() {
		steps = append(steps, admit("start the controllers on %s and add them to the quorum", p.join))
	} else if len(p.join) > 0 {
		steps = append(steps, admit("rolling restart: add the controller role to the brokers on %s, and add them to the quorum", p.join))
	}
	if len(p.refresh) > 0 {
		text := "rolling restart: configure the brokers on " + phrase.List(p.refresh) + " with the addresses of the new controllers"
		if slices.ContainsFunc(p.refresh, func(name string) bool { return slices.Contains(p.join, name) }) {
			text += ", unless the previous step has restarted them" // as it does if their other settings change too
		}
		steps = append(steps, fleet.Step{Text: text, Restart: kafka.Unit, On: p.refresh, Gates: refreshGates{c.newGates(), p.bootstrap}})
	}
	if len(p.swap) > 0 {
		steps = append(steps, admit("rolling restart: on %s, replace the old controller with the new one, which takes over its port; "+
			"meanwhile the quorum has one voter fewer, and if that leaves two, it tolerates no failure", p.swap))
	}
	var ids []string
	for _, v := range p.former {
		if !slices.Contains(p.swap, v.machine) && !slices.Contains(p.restore, v.machine) {
			ids = append(ids, fmt.Sprint(v.ID))
		}
	}
	if len(ids) > 0 {
		steps = append(steps, fleet.Step{Text: "remove the former controllers from the quorum: node " + strings.Join(ids, ", "), Do: c.retire})
	}
	return steps, nil
}

// awaitBrokers waits for brokers that are still starting. No other broker can restart until they are back.
func (c Change) awaitBrokers(ctx context.Context) error {
	return rollout.Await(ctx, timeout.Scaled(ctx, progress.StallTimeout), func(ctx context.Context) error {
		c.Roll.TrackCatchUp(ctx)
		obs, err := c.observe(ctx, nil)
		if err != nil {
			return err
		}
		if down := c.plan(obs).down; len(down) > 0 {
			return fmt.Errorf("the broker on %s is not registered", down[0])
		}
		return nil
	}, nil)
}
