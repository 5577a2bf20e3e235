// Package runlog records what each run did, in one JSON Lines file per run.
//
// The process that starts a run creates the log, and the provider, which is a separate process, appends to it.
// Each entry is appended with a single write, so the log stays readable if a process is killed at any point. A
// log without an End entry belongs to a run that was killed. Secrets known to the writer are masked in every
// entry.
//
// Logs are local to one workstation and one user. They are not tamper-proof: anyone with write access to the
// project directory can modify them.
//
// This package is not part of weir's public API.
package runlog

import (
	"context"
	"errors"
	"strings"
	"time"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Entry is one line of a log. Exactly one of the payload fields is set. Fields may be added in later versions
// but are never removed.
type Entry struct {
	At time.Time `json:"at"`
	// Resource names the resource that the entry refers to, such as "Kafka kafka". It is empty for entries
	// about the whole run.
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

// Begin records who started the run and how. It is the first entry of a log.
type Begin struct {
	Stack string `json:"stack"`
	// Command is the command that was run, such as "up" or "down --yes". It is "pulumi" if the Pulumi CLI was
	// used directly, in which case the arguments are unknown.
	Command string `json:"command"`
	Who     string `json:"who"`
	On      string `json:"on"`
	PID     int    `json:"pid"`
	// Version is the version of the program that created the log.
	Version string `json:"version"`
}

// Plan lists the planned changes to a resource. It appears only in previews.
type Plan struct {
	// Removal is true if this plan applies only when the resource is no longer declared. Only the Pulumi engine
	// knows whether that is the case.
	Removal bool `json:"removal,omitempty"`
	// Unknown explains why the plan cannot be computed yet.
	Unknown string `json:"unknown,omitempty"`
	// Note is additional human-readable information.
	Note string `json:"note,omitempty"`
	// Expiries lists the records that the change expires.
	Expiries []expiry.Expiry `json:"expiries,omitempty"`
	// Drain and Rebalance describe the moves off departing brokers and onto new ones. A plan with either has nothing else.
	Drain     *reassign.Proposal `json:"drain,omitempty"`
	Rebalance *reassign.Proposal `json:"rebalance,omitempty"`
	fleet.Plan
}

// Work records an operation of the Pulumi engine on one resource. One entry is written when the operation
// starts and another when it ends.
type Work struct {
	Action machine.Action `json:"action"` // Action is create, change or remove.
	Ended  bool           `json:"ended,omitempty"`
	// Error is the reason why the operation failed. It is empty on success.
	Error   string  `json:"error,omitempty"`
	Seconds float64 `json:"seconds,omitempty"`
	// Interrupted is true if the operation failed because the run was canceled.
	Interrupted bool `json:"interrupted,omitempty"`
}

// Step records a completed step. Machine is empty for a cluster-level step.
type Step struct {
	Machine string `json:"machine,omitempty"`
	machine.Step
	Seconds float64 `json:"seconds"`
}

// Gate records a wait for a health check. While the check is not passing, an entry is written whenever the
// reason changes. The gate "switch" records that a machine has begun to change or restart its services.
type Gate struct {
	// Machine is empty for a cluster-wide gate.
	Machine string `json:"machine,omitempty"`
	// Batch lists the machines that were restarted together, including Machine. It is omitted if there was only one.
	Batch []string      `json:"batch,omitempty"`
	Gate  rollout.Step  `json:"gate"`
	Phase rollout.Phase `json:"phase"` // Phase is waiting, finished or failed, or started for a switch or a reassignment.
	// Reason describes what the gate is waiting for, or why it failed.
	Reason  string  `json:"reason,omitempty"`
	Seconds float64 `json:"seconds"`
}

// End records how a run ended. It is the last entry, and is missing if the run was killed.
type End struct {
	Outcome Outcome  `json:"outcome"`
	Errors  []string `json:"errors,omitempty"`
	Seconds float64  `json:"seconds"`
}

// Outcome is the result of a run.
type Outcome string

// Run outcomes. Running is never written to a log, and CutOff is written only if just the Pulumi engine was
// killed. Otherwise both are inferred from the absence of an End entry.
const (
	Done        Outcome = "done"
	Unhealthy   Outcome = "not healthy"
	Failed      Outcome = "failed"
	Interrupted Outcome = "interrupted"
	CutOff      Outcome = "cut off"
	Running     Outcome = "running"
)

// Seconds converts d to seconds with millisecond precision, as stored in entries.
func Seconds(d time.Duration) float64 { return float64(d.Milliseconds()) / 1000 }

// Gates returns an observer that logs the notable events of a rolling restart: the end of each wait, each change in
// the reason for waiting, and the start of each switch. Steps are logged when they complete, so only that last entry shows
// which restarts were in progress when a run was killed.
func Gates(write func(Entry)) func(rollout.Event) {
	reasons := map[string]string{} // by machine, because several can be booting
	return func(ev rollout.Event) {
		g := Gate{Machine: ev.Machine, Batch: ev.Batch, Gate: ev.Step, Phase: ev.Phase, Seconds: Seconds(ev.Took), Reason: ev.Reason()}
		switch {
		case ev.Step == rollout.Switch && ev.Phase == rollout.Started:
		case ev.Step == rollout.Switch || ev.Phase == rollout.Started, ev.Phase == rollout.Waiting && ev.Cause() == reasons[ev.Machine]:
			return
		case ev.Phase == rollout.Waiting:
			reasons[ev.Machine] = ev.Cause() // the figures of a catch-up would change every few seconds
		default:
			delete(reasons, ev.Machine) // reset so that the next gate's first reason is logged
		}
		write(Entry{Gate: &g})
	}
}

// MoveReplicas is the gate that records the start of a reassignment, whose batches are logged only once they are complete.
const MoveReplicas rollout.Step = "move the replicas"

// BeginMoves records the start of a reassignment.
func (l *Log) BeginMoves() { l.Write(Entry{Gate: &Gate{Gate: MoveReplicas, Phase: rollout.Started}}) }

// Roll records the state of a component at the start of a rolling restart, so that a later run can resume the
// restart if it is interrupted.
type Roll struct {
	// Component is "zookeeper" or "kafka".
	Component string `json:"component"`
	// Unit is the systemd unit to restart. It is empty for a rolling reboot.
	Unit string `json:"unit,omitempty"`
	// Wanted are the machines to restart, sorted.
	Wanted []string `json:"wanted"`
	// Began maps each machine to the systemd invocation ID of its service at the start of the rolling restart.
	// The ID changes whenever the service starts.
	Began map[string]string `json:"began"`
	// Since is the start time of the original rolling restart, even if it has been resumed since.
	Since time.Time `json:"since"`
	// Reason is the reason for the restart, if the operator gave one.
	Reason string `json:"reason,omitempty"`
	// Resume is the command that resumes the rolling restart.
	Resume string `json:"resume,omitempty"`
}

// Resumable is how long an interrupted rolling restart can be resumed. A user who runs ops roll is unlikely to
// want to skip servers that were restarted more than a day ago.
const Resumable = 24 * time.Hour

// Failure describes why an operation on a resource failed on one machine.
type Failure struct {
	// Machine is empty for a cluster-wide failure.
	Machine string `json:"machine,omitempty"`
	// Step names what failed: a plan step, a gate or "observe".
	Step string `json:"step,omitempty"`
	// Command is the command that failed on the machine, and ExitCode is its exit status. They are omitted if
	// no command ran to completion.
	Command  string `json:"command,omitempty"`
	ExitCode *int   `json:"exitCode,omitempty"`
	// Stderr is the tail of the command's standard error.
	Stderr string `json:"stderr,omitempty"`
	Error  string `json:"error"`
	// Interrupted is true if the run was canceled and nothing had actually failed.
	Interrupted bool `json:"interrupted,omitempty"`
}

// stderrKept is the number of trailing bytes of stderr that are logged. They are typically a service's final
// log lines, which are available in full in its journal.
const stderrKept = 4 << 10

// Failures splits err into one Failure per machine that it involves.
func Failures(err error) []Failure {
	if err == nil {
		return nil
	}
	return collectFailures(err, Failure{}.withError(err))
}

// collectFailures walks the error tree. partial holds the details gathered from the enclosing errors.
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
