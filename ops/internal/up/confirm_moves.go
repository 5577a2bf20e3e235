package up

import (
	"cmp"
	"context"
	"fmt"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/topics/movetable"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/workstation/consent"
)

// canPrompt reports whether there is a terminal and prompts have not been disabled.
func (r *run) canPrompt() bool { return r.Console.Interactive && !r.confirmed }

// offeringDrain returns the stack for a plan that includes the drain of the removed brokers, if the user can be prompted for it.
func offeringDrain(s *drive.Stack, canPrompt bool) *drive.Stack {
	if !canPrompt {
		return s
	}
	return s.With(confirmedDrain)
}

func confirmedDrain(o *drive.Options) { o.Drain = []string{consent.All} }

// confirmDrain shows the planned drain. Without a prompt, the plan has one only if kafka.balance or --drain allows it.
func (r *run) confirmDrain(context.Context) error {
	d := r.planned.Drain
	if d == nil {
		return nil
	}
	if err := r.showMoves(d); err != nil || !r.canPrompt() {
		return err
	}
	yes, err := r.progress.Confirm(fmt.Sprintf("Drain %s by moving all replicas to the remaining brokers before removal?", reassign.NameBrokers(d.Brokers)))
	if err != nil || !yes {
		return cmp.Or(err, app.ErrNothingChanged)
	}
	r.stack = r.stack.Using(r.stack.With(confirmedDrain))
	return nil
}

// confirmRebalance offers the proposed rebalance. It can copy data for hours, so --yes does not confirm it.
func (r *run) confirmRebalance(context.Context) error {
	d := r.planned.Rebalance
	switch {
	case d == nil:
		return nil
	case r.stack.Config.Kafka.Balance == config.AlwaysBalance || len(r.stack.Options.Rebalance) > 0:
		return r.showMoves(d)
	case !r.canPrompt():
		return nil
	}
	if err := r.showMoves(d); err != nil {
		return err
	}
	yes, err := r.progress.Confirm(fmt.Sprintf("Rebalance partitions onto new %s?", reassign.NameBrokers(d.Brokers)))
	if yes {
		r.stack = r.stack.Using(r.stack.With(func(o *drive.Options) { o.Rebalance = []string{consent.All} }))
	}
	return err
}

func (r *run) showMoves(d *reassign.Proposal) error {
	return movetable.WriteRebalance(r.Console.Err, d.Plan, d.Summary, r.Console.ErrStyle)
}
