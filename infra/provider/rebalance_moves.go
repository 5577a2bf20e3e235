package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/infra/provider/internal/recorder"
	"weir/infra/stack/config"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/workstation/runlog"
)

// scaleOut holds the moves that new brokers cause.
type scaleOut struct {
	env *Env
	run reassign.Run
	// racks holds the rack of each broker that should receive replicas, by ID.
	racks map[int32]string
	// internalFactor is the new replication factor of the internal topics, or 0. Raising it needs no consent, because the health checks require it.
	internalFactor int
	spec           kafka.Spec
	policy         string
	allowed        bool
	// result is the state once the moves have completed.
	result RebalanceState
}

func (r Rebalance) scaleOut(k *KafkaArgs, state RebalanceState, run reassign.Run) scaleOut {
	s := scaleOut{env: r.env, run: run, spec: k.Spec(), racks: map[int32]string{}, policy: k.balance(), allowed: r.allowed(k)}
	s.result = RebalanceState{RebalanceArgs: state.RebalanceArgs, Known: k.brokerIDs()}
	if s.policy == config.NeverBalance {
		return s
	}
	joined := without(k.brokerIDs(), state.Known)
	s.internalFactor = reassign.InternalFactor(len(k.Brokers), len(joined))
	for _, b := range k.Brokers {
		isNew, waits := slices.Contains(joined, b.ID), slices.Contains(state.Unconfirmed, b.ID)
		if isNew || waits && s.allowed {
			s.racks[int32(b.ID)] = value(b.Rack)
		}
		if (isNew || waits) && !s.allowed {
			s.result.Unconfirmed = append(s.result.Unconfirmed, b.ID)
		}
	}
	return s
}

func (s scaleOut) targets() []int32 { return slices.Sorted(maps.Keys(s.racks)) }

// command returns the command that runs the moves.
func (s scaleOut) command() string {
	if s.policy == config.AlwaysBalance {
		return "`ops up`"
	}
	return "`ops up --yes-rebalance`"
}

func (s scaleOut) preview(ctx context.Context) {
	if s.internalFactor > 0 {
		recorder.Warn(ctx, fmt.Sprintf("once the new brokers have joined, the replication factor of the internal topics is raised to %d; %s", s.internalFactor, reassign.InternalWritePause))
	}
	if len(s.racks) == 0 || !s.run.Session.Admin.Version().Features.Has(kafka.ReplicaMoves) {
		return
	}
	start := "the update moves replicas to " + reassign.NameBrokers(s.targets())
	if !s.allowed {
		start = "if you confirm it with " + s.command() + ", " + start
	}
	if proposal, err := s.run.ProposeJoin(ctx, s.racks); err != nil {
		recorder.Warn(ctx, "cannot preview the rebalance: "+err.Error())
	} else if proposal != nil {
		recorder.Propose(ctx, runlog.Plan{Rebalance: proposal}, start, proposal)
	}
}

func (s scaleOut) apply(ctx context.Context) error {
	if s.internalFactor > 0 {
		err := s.env.move(ctx, s.run, func(run reassign.Run) (reassign.Document, reassign.Planner, error) {
			d, err := run.PlanInternal(ctx, s.internalFactor)
			d.Warnings = append(d.Warnings, "adding replicas to the internal topics; "+reassign.InternalWritePause)
			return once(d, err)
		})
		if err != nil {
			return fmt.Errorf("cannot add replicas to the internal topics: %w", err)
		}
		if err := s.run.RaiseInternalMinISR(ctx, s.spec); err != nil {
			return fmt.Errorf("cannot raise the minimum ISR of the internal topics: %w", err)
		}
	}
	switch {
	case len(s.racks) == 0:
		return nil
	case !s.allowed:
		recorder.Warn(ctx, reassign.NameBrokers(s.targets())+" joined the cluster; to rebalance partitions, run `ops balance` or "+s.command())
		return nil
	}
	return s.env.withRecord(ctx, s.run, func(run reassign.Run, left reassign.Record) error {
		err := resumeAndMove(ctx, run, left, func(run reassign.Run) (reassign.Document, reassign.Planner, error) {
			d, err := run.PlanJoin(ctx, s.targets())
			return once(d, errors.Join(err, run.Log.SetJoining(s.targets())))
		})
		if err != nil {
			return err
		}
		return run.Log.SetJoining(nil)
	})
}
