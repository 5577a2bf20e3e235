// Package rollout changes the machines of a cluster in a safe order.
//
// Machines without a running server, such as new ones, are switched concurrently. The others are switched one
// batch at a time, and a batch is one machine unless the order groups several. The order is recomputed before each batch
// because leadership moves, and a gate must pass both before and after each switch. The first failure stops the rollout
// before the next batch.
//
// The package knows nothing about the kind of cluster, and it never rolls back. The next run finds the changes
// that are still pending and resumes from there.
//
// This package is not part of weir's public API.
package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/progress"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// DefaultTimeout is the timeout of a long wait whose progress cannot be measured, such as for a server with a lot of
// memory to boot.
const DefaultTimeout = 10 * time.Minute

// Rollout describes one change to a cluster. A nil gate passes immediately.
type Rollout struct {
	// Fresh are the machines that have no running service to interrupt.
	Fresh []string
	// Running are the machines whose service the change interrupts.
	Running []string
	// Leaving are the running machines whose service stops for good. Their After gate is reported as [Gone].
	Leaving []string

	// Ready is the gate that must pass before the fresh machines are switched.
	Ready func(ctx context.Context) error
	// Order returns the pending machines in the order in which they should change, given the cluster's current
	// state. Only the first batch is used before Order is called again, because leadership moves. If that batch has
	// several machines, Order is called once more with only those, after their Before gates, and has the last word. Errors
	// are retried, because the cluster may still be settling after the previous change.
	Order OrderFunc
	// Before and After are the gates before and after the switch of a running machine. They are never called concurrently.
	Before, After func(ctx context.Context, machine string) error
	// Check is the part of Before that does not prepare for the switch. It must pass before the steps that precede Before.
	Check func(ctx context.Context, machine string) error
	// CheckData, if not nil, requires Check. It runs between Check and Before, and again only if Before then waits for maxDataAge.
	CheckData func(ctx context.Context, batch []string) error
	// RestoreLeaders, if not nil, is polled after each batch. It is also polled before each one, whose machines it then
	// receives, because an interrupted run or a lagging server may have been left out. The rollout continues if it fails or times out.
	RestoreLeaders func(ctx context.Context, stopping []string) error
	// Pacing requires Check.
	Pacing Pacing
	// AfterBatch extends the After gate of each batch's last machine.
	AfterBatch func(ctx context.Context) error
	// Switch changes one machine. It is called once per machine, and concurrently for fresh machines and within a batch.
	// An error aborts the rollout and must name the machine.
	Switch func(ctx context.Context, machine string) error
	// Healthy is the cluster-wide gate. It is checked after the fresh machines and at the end.
	Healthy func(ctx context.Context) error
	// Joined, if not nil, is used instead of Healthy after the fresh machines if running machines still have to
	// change.
	Joined func(ctx context.Context) error

	// Timeout is how long a gate waits without progress; see [Await]. It defaults to [progress.StallTimeout].
	Timeout time.Duration
	// Probe, if not nil, is tracked at every gate, in addition to the probes of the gate's condition.
	Probe progress.Probe
	// Observe is called for every event. Calls are serialized.
	Observe func(Event)
}

// Start is a machine whose service a change starts or restarts.
type Start struct {
	Machine string
	// Runs is true if the service is currently running. New is true if the machine has not been created yet.
	Runs, New bool
	// Waiting is true if a start check on the machine holds the service back.
	Waiting bool
}

// QueryError means that the cluster could not be queried about whether a service can start. This blocks a
// change but not a plan, because the plan may itself create the machines that would be queried.
type QueryError struct{ Err error }

func (e *QueryError) Error() string { return e.Err.Error() }

func (e *QueryError) Unwrap() error { return e.Err }

// Step is a stage of a rollout.
type Step string

// Steps, named as they appear in output.
const (
	Ordering Step = "choose the next machine"
	Before   Step = "wait until it may change"
	Switch   Step = "switch"
	After    Step = "wait until it is back"
	Gone     Step = "wait until it has left"
	Healthy  Step = "wait until the cluster is healthy"
	Leaders  Step = "restore the preferred leaders"
	Relock   Step = "take the lost locks again"
	// Stable, BeforeHook and AfterHook are the steps of [Pacing].
	Stable     Step = "wait while the cluster stays healthy"
	BeforeHook Step = "run the beforeRestart hook"
	AfterHook  Step = "run the afterRestart hook"
	// Reboot is the part of Switch that waits for a machine to boot. It is reported only with the phase
	// Waiting.
	Reboot Step = "wait for its reboot"
)

// ProgressMessage returns the progress message for a step that is in progress.
func (s Step) ProgressMessage() string {
	if s == Switch {
		return "applying changes and restarting services (a shutdown can take minutes)"
	}
	return string(s)
}

// Event reports the progress of a step.
type Event struct {
	// Machine is empty for a cluster-wide step.
	Machine string
	// Batch lists the machines that change together, including Machine, from their switch until all are back. It is nil
	// for a machine that changes individually.
	Batch []string
	Step  Step
	Phase Phase
	// Took is the time elapsed since the step started.
	Took time.Duration
	// Err is the reason why the step failed or is still waiting. For a finished step, it is the reason why it was given up.
	Err error
}

// Reason returns the measured progress of a waiting step if there is any, and otherwise the same as Cause.
func (e Event) Reason() string {
	if measured, ok := e.Err.(*progressError); ok {
		return measured.summary
	}
	return e.Cause()
}

// Cause returns a human-readable form of the unmet condition or the failure. A refused connection while waiting is
// reported as a startup in progress, because servers refuse connections until they are ready.
func (e Event) Cause() string {
	if measured, ok := e.Err.(*progressError); ok {
		e.Err = measured.err
	}
	var cause interface {
		error
		Starting() bool
	}
	switch {
	case e.Err == nil:
		return ""
	case e.Phase == Waiting && (e.Step == After || e.Step == Healthy) && errors.As(e.Err, &cause) && cause.Starting():
		return "the servers are still starting"
	}
	return lineBreak.ReplaceAllString(listStart.ReplaceAllString(strings.TrimSpace(e.Err.Error()), ": "), "; ")
}

// A reason is shown on one line, but joined errors have one line each.
var (
	listStart = regexp.MustCompile(`:\n\s*`)
	lineBreak = regexp.MustCompile(`;?\n\s*`)
)

// Phase is the status of a step.
type Phase string

// Phases of a step. A step is started once, can be waiting any number of times, and then is either finished or
// failed.
const (
	Started  Phase = "started"
	Waiting  Phase = "waiting"
	Finished Phase = "finished"
	Failed   Phase = "failed"
)

// Error reports where a rollout failed.
type Error struct {
	// Machine is empty for a cluster-wide step.
	Machine string
	Step    Step
	// Done lists the machines that were changed successfully. Unchecked lists the machines that were switched in the same batch
	// as Machine, and have not passed their After gate. Pending lists the rest, including Machine.
	Done, Unchecked, Pending []string
	Err                      error
}

func (e *Error) Error() string {
	where := string(e.Step) + ": "
	if e.Machine != "" {
		where = "machine " + e.Machine + ": " + where
	}
	if e.Step == Switch { // the error from Switch already names the machine and the failed step
		where = ""
	}
	s := fmt.Sprintf("%s%v", where, e.Err)
	if len(e.Unchecked) > 0 {
		s += "; changed in the same batch, but not checked: " + strings.Join(e.Unchecked, ", ")
	}
	if len(e.Pending) > 0 {
		s += "; stopped with changes still pending on " + strings.Join(e.Pending, ", ")
	}
	return s
}

func (e *Error) Unwrap() error { return e.Err }

// Run executes the rollout. Errors are of type *Error.
func Run(ctx context.Context, r Rollout) error {
	run := &run{Rollout: r, pending: slices.Sorted(slices.Values(slices.Concat(r.Fresh, r.Running)))}
	run.due = map[string]bool{}
	maps.Copy(run.due, r.Pacing.Due)
	if r.Timeout == 0 {
		run.Timeout = timeout.Scaled(ctx, progress.StallTimeout)
	}
	if err := run.fresh(ctx); err != nil {
		return err
	}
	if err := run.rolling(ctx); err != nil {
		return err
	}
	if len(r.Running) > 0 || len(r.Fresh) == 0 { // with only fresh machines, this gate has just passed
		if err := run.gate(ctx, "", Healthy, r.Healthy); err != nil {
			return err
		}
	}
	return run.afterHooks(ctx, run.overdue(nil))
}

// run holds the state of a rollout in progress.
type run struct {
	Rollout
	// batch is the current value of [Event.Batch].
	batch []string
	// restored is true once RestoreLeaders has been polled, and gaveUp if it did not succeed the last time.
	restored, gaveUp bool
	// prepared lists the machines whose Before hook has begun, and due is the current value of [Pacing.Due].
	prepared []string
	due      map[string]bool
	// checked is the batch for which CheckData last passed.
	checked   []string
	checkedAt time.Time
	// healthyAt is when Check passed for the next batch, unless that has been used.
	healthyAt time.Time
	// renewals is the last result of [lockset.Renewals].
	renewals int

	mu sync.Mutex
	// changed lists the running machines whose switch has succeeded.
	done, changed, pending []string
}

// fresh switches all fresh machines concurrently and waits for all of them, even if one fails. It then waits
// for the cluster-wide gate.
func (r *run) fresh(ctx context.Context) error {
	if len(r.Fresh) == 0 {
		return nil
	}
	if err := r.awaitLocks(ctx); err != nil {
		return err
	}
	if err := r.gate(ctx, "", Before, r.Ready); err != nil {
		return err
	}
	failed := parallel.Map(r.Fresh, func(machine string) error {
		err := r.step(machine, Switch, func(func(error)) error { return r.Switch(ctx, machine) })
		if err == nil {
			r.finished(machine)
		}
		return err
	})
	if i := slices.IndexFunc(failed, func(err error) bool { return err != nil }); i >= 0 {
		return r.fail(r.Fresh[i], Switch, failed[i])
	}
	if len(r.Running) > 0 && r.Joined != nil {
		return r.gate(ctx, "", Healthy, r.Joined)
	}
	return r.gate(ctx, "", Healthy, r.Healthy)
}

// rolling switches the running machines, one batch at a time.
func (r *run) rolling(ctx context.Context) error {
	for pending := slices.Clone(r.Running); len(pending) > 0; {
		batch, err := r.awaitNextLocked(ctx, pending)
		if err != nil {
			return err
		}
		if err := r.switchBatch(ctx, batch); err != nil {
			return err
		}
		pending = slices.DeleteFunc(pending, func(m string) bool { return slices.Contains(batch, m) })
		if err := r.afterBatch(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// awaitNext returns the next machines once their Before gates have passed.
func (r *run) awaitNext(ctx context.Context, pending []string) ([]string, error) {
	for recheck := r.restored; ; {
		planned, err := r.next(ctx, pending)
		if err != nil || r.Before == nil {
			return planned.Machines(), err
		}
		var batch []string
		if err = r.beforeBatch(ctx, planned, pending); err == nil {
			err = r.awaitTurn(ctx, planned[0], pending, func(ctx context.Context) (err error) {
				if err := r.checkData(ctx, planned.Machines()); err != nil {
					return err
				}
				batch, err = r.mayStop(ctx, planned.Machines())
				return err
			})
		}
		if err == nil && recheck && r.missedLeaders(ctx, planned) {
			r.restored, recheck = false, false
		} else if !errors.Is(err, errOvertaken) {
			return batch, err
		}
	}
}

// maxDataAge is how long the result of CheckData counts. It allows for the actions that precede a stop, such as a change of the voters.
const maxDataAge = 30 * time.Second

// maxCheckAge is how long a passed Check lets CheckData begin. It allows for finding that the leaders are in place.
const maxCheckAge = time.Second

// checkData runs the expensive check only once the cheap one has passed.
func (r *run) checkData(ctx context.Context, batch []string) error {
	if r.CheckData == nil || slices.Equal(batch, r.checked) && time.Since(r.checkedAt) < maxDataAge {
		return nil
	}
	if time.Since(r.healthyAt) > maxCheckAge {
		if err := checkEach(ctx, batch, r.Check); err != nil {
			return err
		}
	}
	r.healthyAt = time.Time{}
	if err := r.CheckData(ctx, batch); err != nil {
		return err
	}
	r.checked, r.checkedAt = batch, time.Now()
	return nil
}

// errOvertaken means that another machine must change before the one that was waiting.
var errOvertaken = errors.New("another machine has priority")

// awaitTurn waits at the gate before a machine's switch. Another machine may get priority during the wait: a broker that
// has just stopped is noticed only after a delay, and no other machine can change until it is back.
func (r *run) awaitTurn(ctx context.Context, turn Turn, pending []string, condition func(context.Context) error) error {
	overtaken := false
	err := r.gate(ctx, turn.Machine, Before, func(ctx context.Context) error {
		err := condition(ctx)
		if overtaken = err != nil && r.isOvertaken(ctx, turn, pending, err); overtaken {
			return nil
		}
		return err
	})
	if overtaken {
		return errOvertaken
	}
	return err
}

// isOvertaken reports whether another machine must go first, given the error of the waiting machine's gate.
func (r *run) isOvertaken(ctx context.Context, turn Turn, pending []string, gateErr error) bool {
	if turn.First || r.Order == nil || errors.As(gateErr, new(*backoff.PermanentError)) {
		return false
	}
	turns, err := r.Order(ctx, slices.Clone(pending))
	return err == nil && len(turns) > 0 && turns[0].First && turns[0].Machine != turn.Machine
}

// checkEach checks a gate for each machine of a batch.
func checkEach(ctx context.Context, batch []string, gate func(context.Context, string) error) error {
	for i, machine := range batch {
		if err := gate(ctx, machine); err != nil && i > 0 {
			return inSameBatch(machine, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// mayStop checks the Before gates of a planned batch, and returns the machines that can still change together.
// That check comes last, because the cluster may have changed while the gates were waiting.
func (r *run) mayStop(ctx context.Context, planned []string) ([]string, error) {
	if err := checkEach(ctx, planned, r.Before); err != nil {
		return nil, err
	}
	if len(planned) == 1 {
		return planned, nil
	}
	turns, err := r.Order(ctx, slices.Clone(planned))
	if err != nil {
		return nil, err
	}
	batch, err := firstBatch(turns, planned)
	return batch.Machines(), backoff.Permanent(err)
}

// inSameBatch names a machine in the error of its Before gate, which is reported for the first machine of its batch.
func inSameBatch(machine string, err error) error {
	named := fmt.Errorf("machine %s in the same batch: %w", machine, err)
	if errors.As(err, new(*backoff.PermanentError)) { // a wait returns only what its outermost permanent error wraps
		return backoff.Permanent(named)
	}
	return named
}

// switchBatch switches machines concurrently, and waits until each of them is back. A failed switch does not cancel the
// others, which would leave their services stopped.
func (r *run) switchBatch(ctx context.Context, batch []string) error {
	if len(batch) > 1 {
		r.batch = batch
		defer func() { r.batch = nil }()
	}
	failed := parallel.Map(batch, func(machine string) error {
		err := r.step(machine, Switch, func(func(error)) error { return r.Switch(ctx, machine) })
		if err == nil {
			r.switched(machine)
		}
		return err
	})
	if i := slices.IndexFunc(failed, func(err error) bool { return err != nil }); i >= 0 {
		if others := errors.Join(failed[i+1:]...); others != nil {
			return r.fail(batch[i], Switch, errors.Join(failed[i], others))
		}
		return r.fail(batch[i], Switch, failed[i])
	}
	for i, machine := range batch {
		step := After
		if slices.Contains(r.Leaving, machine) {
			step = Gone
		}
		if err := r.gate(ctx, machine, step, r.isBack(machine, i == len(batch)-1)); err != nil {
			return err
		}
		r.finished(machine)
	}
	return nil
}

// isBack returns the condition of a machine's After gate, or nil without that gate.
func (r *run) isBack(machine string, lastOfBatch bool) func(context.Context) error {
	if r.After == nil && r.AfterBatch == nil {
		return nil
	}
	return func(ctx context.Context) (err error) {
		if r.After != nil {
			err = r.After(ctx, machine)
		}
		if err == nil && lastOfBatch && r.AfterBatch != nil {
			err = r.AfterBatch(ctx)
		}
		return err
	}
}

// next returns the batch to change next. If Order is nil, that is the first pending machine.
func (r *run) next(ctx context.Context, pending []string) (Batch, error) {
	if r.Order == nil {
		return Batch{{Machine: pending[0]}}, nil
	}
	var turns []Turn
	err := r.gate(ctx, "", Ordering, func(ctx context.Context) (err error) {
		turns, err = r.Order(ctx, slices.Clone(pending))
		return err
	})
	if err != nil {
		return nil, err
	}
	batch, err := firstBatch(turns, pending)
	if err != nil {
		return nil, r.fail("", Ordering, err)
	}
	return batch, nil
}

// firstBatch returns the first batch of an order, which must consist of pending machines.
func firstBatch(turns []Turn, pending []string) (Batch, error) {
	all := Batches(turns)
	if len(all) == 0 || slices.ContainsFunc(all[0], func(t Turn) bool { return !slices.Contains(pending, t.Machine) }) {
		return nil, fmt.Errorf("restart order %v does not start with a pending machine (%s)", turns, strings.Join(pending, ", "))
	}
	return all[0], nil
}

// gate waits until condition returns nil.
func (r *run) gate(ctx context.Context, machine string, step Step, condition func(context.Context) error) error {
	if condition == nil {
		return nil
	}
	err := r.step(machine, step, func(waiting func(error)) error {
		condition := r.explainSlow(condition, waiting)
		return Await(ctx, r.Timeout, func(ctx context.Context) error {
			if r.Probe != nil {
				progress.Track(ctx, "", r.Probe)
			}
			return condition(ctx)
		}, waiting)
	})
	if err != nil {
		return r.fail(machine, step, err)
	}
	return nil
}

// step runs do and reports its progress to the observer.
func (r *run) step(machine string, step Step, do func(waiting func(error)) error) error {
	emit := r.emitter(machine, step)
	emit(Started, nil)
	err := do(func(err error) { emit(Waiting, err) })
	if err != nil {
		emit(Failed, err)
		return err
	}
	emit(Finished, nil)
	return nil
}

// emitter returns a function that reports the phases of a step that begins now.
func (r *run) emitter(machine string, step Step) func(Phase, error) {
	began := time.Now()
	return func(phase Phase, err error) {
		r.observe(Event{Machine: machine, Batch: r.batch, Step: step, Phase: phase, Took: time.Since(began), Err: err})
	}
}

func (r *run) observe(e Event) {
	if r.Observe == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Observe(e)
}

func (r *run) switched(machine string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed = append(r.changed, machine)
}

func (r *run) finished(machine string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = append(r.done, machine)
	r.pending = slices.DeleteFunc(r.pending, func(m string) bool { return m == machine })
}

func (r *run) fail(machine string, step Step, err error) error {
	slices.Sort(r.done)
	e := &Error{Machine: machine, Step: step, Done: r.done, Err: err}
	for _, m := range r.pending {
		if m != machine && slices.Contains(r.changed, m) {
			e.Unchecked = append(e.Unchecked, m)
		} else {
			e.Pending = append(e.Pending, m)
		}
	}
	return e
}
