package spark

import (
	"context"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/remote"
)

// Workers is the [fleet.Guard] of a running Spark cluster. Before a worker stops, it checks that the
// other workers are registered and can take over its executors. Afterward, it checks that the worker has
// registered again.
type Workers struct {
	Spec
	// Dialer dials from the master's machine.
	Dialer remote.Dialer

	fleet.Defaults
}

// Conditions describes the gates for display in a plan.
func (w Workers) Conditions() rollout.Conditions {
	return rollout.Conditions{Before: "all other workers are registered", After: "the worker is registered", Healthy: "all workers are registered"}
}

// Order restarts the master's machine first, because the workers reconnect to it automatically. Machines with
// an unregistered worker go next, because the others wait for them.
func (w Workers) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	if i := slices.Index(pending, w.Master); i > 0 {
		pending = slices.Concat([]string{w.Master}, pending[:i], pending[i+1:])
	}
	v, viewErr := w.view(ctx)
	return rollout.Arrange(pending, func(machine string) (rollout.Priority, string) {
		switch {
		case machine == w.Master:
			return rollout.First, "runs the Spark master"
		case viewErr == nil && w.Lost(v, machine):
			return rollout.First, "worker is not registered"
		}
		return rollout.Between, ""
	}), nil
}

// CanStop returns nil if the other workers can take over the machine's executors. The master's machine can
// always be stopped, because no executor is replaced while the master is down. So can an unregistered worker,
// which has no executors.
func (w Workers) CanStop(ctx context.Context, machine string) error {
	if machine == w.Master {
		return nil
	}
	v, err := w.view(ctx)
	if err != nil || w.Lost(v, machine) {
		return err
	}
	return w.evaluate(v, func(worker string) bool { return worker != machine }).Err()
}

// CheckRejoined returns nil once the master is alive and the machine's worker, if any, is registered.
func (w Workers) CheckRejoined(ctx context.Context, machine string) error {
	return w.registered(ctx, func(worker string) bool { return worker == machine })
}

// Joined is the same as Healthy.
func (w Workers) Joined(ctx context.Context) error { return w.Healthy(ctx) }

// Healthy returns nil if all workers are registered.
func (w Workers) Healthy(ctx context.Context) error {
	return w.registered(ctx, func(string) bool { return true })
}

func (w Workers) registered(ctx context.Context, selected func(worker string) bool) error {
	v, err := w.view(ctx)
	if err != nil {
		return err
	}
	return w.evaluate(v, selected).Err()
}

func (w Workers) view(ctx context.Context) (View, error) {
	return FetchView(ctx, w.Dialer, w.MasterConsole())
}

// evaluate lists the problems with the master and with the selected workers.
func (w Workers) evaluate(v View, selected func(worker string) bool) health.Findings {
	var found health.Findings
	if v.Status != Alive {
		found.Add("Spark master on "+w.Master, Alive, "%s", v.Status)
	}
	for _, n := range w.Nodes {
		if selected(n.Machine) && w.Lost(v, n.Machine) {
			found.Add("Spark worker on "+n.Machine, "registered", "not registered")
		}
	}
	return found
}
