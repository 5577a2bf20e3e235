package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/fleet/lockset"
	"weir/provision/message/hint"
)

// Pacing holds the steps that an operator adds around each restart. The zero value adds none.
type Pacing struct {
	// Machines lists the machines to which the pacing applies.
	Machines []string
	// MinHealthy is how long the Check gate must pass without interruption before each batch.
	MinHealthy time.Duration
	// Before and After are the hooks of one machine, and may be nil. A machine whose server is down skips them, because they
	// could prevent its repair.
	Before, After func(ctx context.Context, machine string) error
	// Begin is required with After. It runs ahead of Before, and records that After is due.
	Begin func(ctx context.Context, machine string) error
	// Due holds the machines whose After hook an earlier rollout did not complete, and whether each has restarted since.
	Due map[string]bool
}

// maxPeriods is how many healthy periods fit into the deadline, in addition to the timeout of a gate.
const maxPeriods = 3

// beforeBatch runs the steps that precede a batch's Before gates. A machine that must go first waits for no leaders, earlier
// hooks or healthy period, because its switch may be a repair.
func (r *run) beforeBatch(ctx context.Context, planned Batch, pending []string) error {
	r.healthyAt = time.Time{}
	turn := planned[0]
	paced := slices.Contains(r.Pacing.Machines, turn.Machine) && !turn.Down
	restores := r.RestoreLeaders != nil && !r.restored && !turn.First
	resumes := len(r.overdue(pending)) > 0 && !turn.First
	waits := paced && r.Pacing.MinHealthy > 0 && !turn.First
	hooks := paced && (r.Pacing.Before != nil || r.Pacing.After != nil)
	if !restores && !resumes && !waits && !hooks {
		return nil
	}
	check := func(ctx context.Context) error { return checkEach(ctx, planned.Machines(), r.Check) }
	err := r.awaitTurn(ctx, turn, pending, check)
	if err == nil && !resumes && !waits && !hooks {
		r.healthyAt = time.Now()
	}
	if err == nil && restores {
		err = r.restoreLeaders(ctx, planned.Machines())
	}
	if err == nil && resumes {
		err = r.afterHooks(ctx, r.overdue(pending))
	}
	if err == nil && waits {
		err = r.awaitPeriod(ctx, turn, pending, check)
	}
	if err == nil && hooks {
		err = r.beforeHooks(ctx, planned.Machines())
	}
	return err
}

// afterBatch runs the steps that follow a batch's After gates.
func (r *run) afterBatch(ctx context.Context, batch []string) error {
	if err := r.restoreLeaders(ctx, nil); err != nil {
		return err
	}
	return r.afterHooks(ctx, batch)
}

// restoreLeaders fails only if ctx is done. Uneven leadership endangers no data, and the next switch may be what repairs it.
func (r *run) restoreLeaders(ctx context.Context, stopping []string) error {
	if r.RestoreLeaders == nil {
		return nil
	}
	emit := r.emitter("", Leaders)
	emit(Started, nil)
	waiting := func(err error) { emit(Waiting, err) }
	condition := r.explainSlow(func(ctx context.Context) error { return r.RestoreLeaders(ctx, stopping) }, waiting)
	err := Wait(ctx, r.Timeout, lockset.Require(condition), waiting)
	if err != nil && ctx.Err() != nil {
		emit(Failed, err)
		return r.fail("", Leaders, err)
	}
	r.restored, r.gaveUp = true, err != nil
	emit(Finished, err)
	return nil
}

// missedLeaders reports whether leadership has to be restored again once a batch's gates have passed. That happens if a server
// was still catching up at the last election.
func (r *run) missedLeaders(ctx context.Context, planned Batch) bool {
	if lockset.Check(ctx) != nil { // the gates start over anyway
		return false
	}
	return r.restored && !r.gaveUp && !planned[0].First && r.RestoreLeaders(ctx, planned.Machines()) != nil
}

// awaitPeriod waits until check has passed for the whole healthy period, which starts over after each failure.
func (r *run) awaitPeriod(ctx context.Context, turn Turn, pending []string, check func(context.Context) error) error {
	var since time.Time
	period, overtaken := r.Pacing.MinHealthy, false
	tooShort := fmt.Errorf("the cluster has not been healthy for %s", period)
	condition := func(ctx context.Context) error {
		if err := check(ctx); err != nil {
			since, tooShort = time.Time{}, fmt.Errorf("the cluster has not been healthy for %s; last failure: %v", period, err)
			if overtaken = r.isOvertaken(ctx, turn, pending, err); overtaken {
				return nil
			}
			return err
		}
		if since.IsZero() {
			since = time.Now()
		}
		if healthy := time.Since(since); healthy < period {
			return &progressError{summary: fmt.Sprintf("healthy for %s of %s", healthy.Round(time.Second), period), err: tooShort}
		}
		return nil
	}
	err := r.step(turn.Machine, Stable, func(waiting func(error)) error {
		condition := r.explainSlow(condition, waiting)
		err := Wait(ctx, maxPeriods*period+r.Timeout, lockset.Require(condition), waiting)
		if late, timedOut := err.(*WaitError); timedOut {
			return hint.Wrap(&WaitError{Waited: late.Waited, Err: tooShort}, "to find the cause, run `ops doctor`")
		}
		return err
	})
	if err != nil {
		return r.fail(turn.Machine, Stable, err)
	}
	if overtaken {
		return errOvertaken
	}
	return nil
}

// beforeHooks runs the Before hook of each machine, unless it has already run because the machine was planned earlier.
func (r *run) beforeHooks(ctx context.Context, batch []string) error {
	for _, machine := range batch {
		if slices.Contains(r.prepared, machine) {
			continue
		}
		r.prepared = append(r.prepared, machine)
		if r.Pacing.After != nil {
			if err := r.Pacing.Begin(ctx, machine); err != nil {
				return r.fail(machine, BeforeHook, err)
			}
			r.due[machine] = false
		}
		if err := r.hook(ctx, machine, BeforeHook, r.Pacing.Before); err != nil {
			return err
		}
	}
	return nil
}

// overdue returns the machines whose After hook must not wait for a restart in this rollout.
func (r *run) overdue(pending []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.due)), func(m string) bool { return !r.due[m] && slices.Contains(pending, m) })
}

// afterHooks runs the After hook of those machines for which it is due.
func (r *run) afterHooks(ctx context.Context, machines []string) error {
	for _, machine := range machines {
		if _, due := r.due[machine]; !due {
			continue
		}
		if err := r.hook(ctx, machine, AfterHook, r.Pacing.After); err != nil {
			return err
		}
		delete(r.due, machine)
	}
	return nil
}

func (r *run) hook(ctx context.Context, machine string, step Step, hook func(context.Context, string) error) error {
	if hook == nil {
		return nil
	}
	if err := r.awaitLocks(ctx); err != nil {
		return err
	}
	if err := r.step(machine, step, func(func(error)) error { return hook(ctx, machine) }); err != nil {
		return r.fail(machine, step, errors.Join(context.Cause(ctx), err))
	}
	return nil
}
