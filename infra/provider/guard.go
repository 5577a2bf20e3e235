package provider

import (
	"context"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/provision/fleet"
	"weir/provision/receipt/probe"
	"weir/provision/runlog"
)

// guarded bundles the guard for a component's change with extra data needed for the plan and the receipt.
type guarded struct {
	// Guard is nil if the machines are independent of each other.
	Guard fleet.Guard
	// probe sends canary traffic to the cluster during the change. It is nil if the cluster cannot be probed.
	probe *probe.Probe
	// notes, if not nil, returns the remarks that accompany a plan, or "".
	notes func(context.Context, fleet.Order) string
}

// applyWithProbe is like apply, but also produces a receipt if the change interrupts running brokers.
func (e *Env) applyWithProbe(ctx context.Context, c component, change fleet.Change, w *probe.Probe) error {
	if w == nil {
		return e.apply(ctx, c, change)
	}
	if len(change.Leaving) > 0 { // canary data from a killed run may still be on the departing machines
		_, _ = w.Clear(ctx) // best effort; the guard retries and reports unreachable brokers
	}
	change.Canary, w.Leaving = w, slices.Collect(maps.Keys(change.Leaving))
	err := e.apply(ctx, c, change)
	r, lost := w.End(context.WithoutCancel(ctx))
	if r != nil {
		recorderFrom(ctx).write(runlog.Entry{Receipt: r})
		p.GetLogger(ctx).Info("receipt: " + r.String())
	}
	if err == nil && lost != nil {
		err = lost
		recorderFrom(ctx).failed(err)
	}
	return err
}
