package spark

import (
	"context"
	"slices"

	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Workers guard a running cluster: its master is asked whether the other workers are there before
// one is stopped, whose executors they take over, and whether it is back.
type Workers struct {
	Spec
	// On reaches the machine of the master.
	On remote.Dialer
}

// Guard lists what is asked of the workers when some of them change.
func (w Workers) Guard() fleet.Guard {
	return fleet.Guard{Order: w.Order, Before: w.CanStop, After: w.CheckRejoined, Healthy: w.Healthy, Conditions: rollout.Conditions{
		Before: "all other workers are registered", After: "its worker is registered", Healthy: "all workers are registered",
	}}
}

// Order has the master's machine first: workers find it again by themselves. Those follow whose
// worker is not registered, as the others wait for it.
func (w Workers) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	if i := slices.Index(pending, w.Master); i > 0 {
		pending = slices.Concat([]string{w.Master}, pending[:i], pending[i+1:])
	}
	v, viewErr := w.view(ctx)
	return rollout.Arrange(pending, func(machine string) (rollout.Place, string) {
		switch {
		case machine == w.Master:
			return rollout.First, "it has the master"
		case viewErr == nil && w.Lost(v, machine):
			return rollout.First, "its worker is not registered"
		}
		return rollout.Between, ""
	}), nil
}

// Before holds where the others can take over. While no master answers, no executor is replaced
// anyway, and a worker that is not registered has none.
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

// After holds once the machine's worker is registered; the master's, once it answers.
func (w Workers) CheckRejoined(ctx context.Context, machine string) error {
	return w.registered(ctx, func(worker string) bool { return worker == machine })
}

// Healthy holds where all workers are registered.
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
	return FetchView(ctx, w.On, w.MasterConsole())
}

// judge finds what is wrong with the master and with some of the workers.
func (w Workers) evaluate(v View, selected func(worker string) bool) health.Findings {
	var found health.Findings
	if v.Status != Alive {
		found.Add("Spark's master on "+w.Master, Alive, "%s", v.Status)
	}
	for _, n := range w.Nodes {
		if selected(n.Machine) && w.Lost(v, n.Machine) {
			found.Add("Spark's worker on "+n.Machine, "registered", "not registered")
		}
	}
	return found
}
