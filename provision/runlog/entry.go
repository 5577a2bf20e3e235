// Package runlog keeps what runs did: one file a run, one JSON object a line.
//
// Whoever starts a run begins its log; the provider, which is another process,
// appends to it. Each entry is one write, so that a kill at any moment leaves a
// log that can be read: what was written is there, and a run without an end was
// cut off. Secrets that the writer knows of are masked in every entry.
//
// Limits: a log is for one computer and one user; it is no proof against
// whoever may write to the project's directory.
package runlog

import (
	"context"
	"errors"
	"strings"
	"time"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/receipt"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Entry is one line of a log. Exactly one of its parts is set. Fields are only
// ever added.
type Entry struct {
	At time.Time `json:"at"`
	// Resource names the resource of the entry, "Kafka kafka"; empty is the run.
	Resource string `json:"resource,omitempty"`

	Begin   *Begin           `json:"begin,omitempty"`
	Plan    *Plan            `json:"plan,omitempty"`
	Work    *Work            `json:"work,omitempty"`
	Step    *Step            `json:"step,omitempty"`
	Gate    *Gate            `json:"gate,omitempty"`
	Roll    *Roll            `json:"roll,omitempty"`
	Failure *Failure         `json:"failure,omitempty"`
	Receipt *receipt.Receipt `json:"receipt,omitempty"`
	Warning string           `json:"warning,omitempty"`
	End     *End             `json:"end,omitempty"`
}

// Begin says who started the run, and how. It is a log's first entry.
type Begin struct {
	Stack string `json:"stack"`
	// Command is the command that was typed: "up", "down --yes"; "pulumi" where ops was
	// bypassed and its arguments are not known.
	Command string `json:"command"`
	Who     string `json:"who"`
	On      string `json:"on"`
	PID     int    `json:"pid"`
	// Version is that of the program that began the log.
	Version string `json:"version"`
}

// Plan lists what would be done to a resource. Only previews have one.
type Plan struct {
	// Removal says that this is what would be done where the resource is no
	// longer declared; which of the two it is, only the engine knows.
	Removal bool `json:"removal,omitempty"`
	// Unknown says why there is no plan yet.
	Unknown string `json:"unknown,omitempty"`
	// Note is further information for people.
	Note string `json:"note,omitempty"`
	fleet.Plan
}

// Work is the engine's work on one resource: an entry at its beginning, and
// another at its end.
type Work struct {
	Action machine.Action `json:"action"` // create, change or remove
	Ended  bool           `json:"ended,omitempty"`
	// Error says why the work failed; empty where it did not.
	Error   string  `json:"error,omitempty"`
	Seconds float64 `json:"seconds,omitempty"`
}

// Step is a step that was carried out. Machine is empty where the cluster did it.
type Step struct {
	Machine string `json:"machine,omitempty"`
	machine.Step
	Seconds float64 `json:"seconds"`
}

// Gate is a condition that was waited for. While it does not hold there is an
// entry for each new reason.
type Gate struct {
	// Machine is empty where the gate is the whole cluster's.
	Machine string        `json:"machine,omitempty"`
	Gate    rollout.Step  `json:"gate"`
	Phase   rollout.Phase `json:"phase"` // waiting, finished or failed
	// Reason says what the gate still waits for, or why it failed.
	Reason  string  `json:"reason,omitempty"`
	Seconds float64 `json:"seconds"`
}

// End says how a run ended. It is the last entry of a run that was not cut off.
type End struct {
	Outcome Outcome  `json:"outcome"`
	Errors  []string `json:"errors,omitempty"`
	Seconds float64  `json:"seconds"`
}

// Outcome is the result of a run.
type Outcome string

// The outcomes. Running is never written, and CutOff where the engine alone was killed:
// that they have no end tells them.
const (
	Done        Outcome = "done"
	Unhealthy   Outcome = "not healthy"
	Failed      Outcome = "failed"
	Interrupted Outcome = "interrupted"
	CutOff      Outcome = "cut off"
	Running     Outcome = "running"
)

// Seconds is a duration as entries hold it, to the millisecond.
func Seconds(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }

// Gates returns an observer that writes what is worth telling of a roll: the end
// of each wait, and each new reason to go on waiting.
func Gates(write func(Entry)) func(rollout.Event) {
	reason := ""
	return func(ev rollout.Event) {
		g := Gate{Machine: ev.Machine, Gate: ev.Step, Phase: ev.Phase, Seconds: Seconds(ev.Took), Reason: ev.Reason()}
		switch {
		case ev.Step == rollout.Switch || ev.Phase == rollout.Started, ev.Phase == rollout.Waiting && g.Reason == reason:
			return
		case ev.Phase == rollout.Waiting:
			reason = g.Reason
		default:
			reason = "" // the next gate's reasons are its own
		}
		write(Entry{Gate: &g})
	}
}

// Roll says what a rolling restart of one component began with. It is what the
// next one goes on from where this one was stopped.
type Roll struct {
	// Component is "zookeeper" or "kafka".
	Component string `json:"component"`
	// Wanted are the machines to restart, sorted.
	Wanted []string `json:"wanted"`
	// Began has the process that each of them ran at the beginning, by machine:
	// systemd's id of the unit's invocation, which each start changes.
	Began map[string]string `json:"began"`
	// Since is the beginning of the first of the rolls that went on from each other.
	Since time.Time `json:"since"`
	// Reason says why the restart was begun, where a person gave a reason.
	Reason string `json:"reason,omitempty"`
}

// Failure says why work on a resource stopped, on one machine.
type Failure struct {
	// Machine is empty where it is the whole cluster's.
	Machine string `json:"machine,omitempty"`
	// Step names the step that failed: a step of a plan, a gate, "observe".
	Step string `json:"step,omitempty"`
	// Command ran there and ended with ExitCode; both are missing where none ran
	// to its end.
	Command  string `json:"command,omitempty"`
	ExitCode *int   `json:"exitCode,omitempty"`
	// Stderr is the end of what it said.
	Stderr string `json:"stderr,omitempty"`
	Error  string `json:"error"`
	// Interrupted says that somebody stopped the run meanwhile: nothing had failed by itself.
	Interrupted bool `json:"interrupted,omitempty"`
}

// stderrKept is the number of bytes that are logged of the end of a standard error: a
// service's last words, which its journal has in full.
const stderrKept = 4 << 10

// Failures takes an error apart: one failure for each machine that it speaks of.
func Failures(err error) []Failure {
	if err == nil {
		return nil
	}
	return collectFailures(err, Failure{}.withError(err))
}

// parts follows an error down; so far is what was learnt on the way.
func collectFailures(err error, partial Failure) []Failure {
	switch e := err.(type) {
	case *rollout.Error:
		partial.Machine, partial.Step = e.Machine, string(e.Step)
	case *machine.StepError:
		partial.Machine, partial.Step = e.Machine, e.Step.String()
	case *machine.Refusal:
		partial.Machine = e.Machine
	case *machine.LockedError:
		partial.Machine, partial.Step = e.Machine, "lock"
	case *remote.ConnectError:
		partial.Machine = e.Machine
		return []Failure{partial}
	case *remote.CommandError:
		return []Failure{partial.withCommand(e)}
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var all []Failure
		for _, part := range joined.Unwrap() {
			all = append(all, collectFailures(part, partial.withError(part))...)
		}
		return all
	}
	if inner := errors.Unwrap(err); inner != nil {
		return collectFailures(inner, partial)
	}
	return []Failure{partial}
}

func (f Failure) withError(err error) Failure {
	f.Error, f.Interrupted = err.Error(), errors.Is(err, context.Canceled)
	return f
}

func (f Failure) withCommand(e *remote.CommandError) Failure {
	f.Machine, f.Command = e.Machine, e.Command
	if f.Step == "" || f.Step == string(rollout.Switch) {
		f.Step = e.Step
	}
	if e.ExitCode >= 0 {
		f.ExitCode = &e.ExitCode
	}
	f.Stderr = strings.TrimSpace(e.Stderr[max(0, len(e.Stderr)-stderrKept):])
	return f
}
