package fleet

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"weir/provision/fleet/lockset"
	"weir/provision/machine"
	"weir/provision/message/hint"
)

// beginTrials returns the result of [Fleet.try] as a function, to be called after the stage phase. If that phase is
// empty, as for most settings, the trials begin now and overlap the guard's checks. cancel waits for them to end.
func (f *Fleet) beginTrials(
	ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, change Change, trials bool,
) (result func() error, cancel func()) {
	ctx, stop := context.WithCancel(ctx)
	result = sync.OnceValue(func() error { return f.try(ctx, targets, plans, change, trials) })
	for _, p := range plans {
		if len(p.In(machine.Stage)) > 0 {
			return result, stop
		}
	}
	go result()
	return result, func() {
		stop()
		_ = result() // the change has already ended with a result of its own
	}
}

// try checks on every machine that the staged services would start. Unless trials is set, it runs only the prechecks,
// which also refuse files that a service would start with.
func (f *Fleet) try(
	ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, change Change, trials bool,
) error {
	if f.SkipTrials {
		return nil
	}
	return f.each(targets, func(name string, t Target) error {
		warnings, err := machine.Check(ctx, f.Pool.On(t.Host), plans[name])
		for _, text := range warnings {
			if change.OnWarning != nil {
				change.OnWarning(name, text)
			}
		}
		if err != nil || !trials {
			return err
		}
		return machine.Try(ctx, f.Pool.On(t.Host), plans[name])
	})
}

// findsNothing reports whether a change is a first installation, which has no service or data for a trial to protect.
func findsNothing(plans map[string]machine.Plan) bool {
	for _, p := range plans {
		if !p.FindsNothing() {
			return false
		}
	}
	return true
}

// explainFirstStart runs the trials after a first installation has failed. It returns the reason of a failed trial,
// which names the setting, and otherwise the original error.
func (f *Fleet) explainFirstStart(
	ctx context.Context, targets map[string]Target, plans map[string]machine.Plan, err error,
) error {
	if ctx.Err() != nil {
		return err
	}
	tried := f.each(targets, func(name string, t Target) error {
		if lost := lockset.CheckMachine(ctx, name); lost != nil {
			return lost
		}
		return machine.Try(ctx, f.Pool.On(t.Host), plans[name])
	})
	failed, explains := errors.AsType[*machine.TrialError](tried)
	if !explains {
		return err
	}
	err = fmt.Errorf("machine %s: the configuration prevents the first start: %s", failed.Machine, failed.Reason())
	return hint.Wrap(err, "correct it and run `ops up`")
}
