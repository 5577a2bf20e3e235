// Package report defines the results of health checks and formats them as text and JUnit XML.
package report

import (
	"slices"
	"strings"
	"time"

	"weir/ops/internal/exit"
)

// Outcome is the result of a check: "ok", "failed" or "skipped".
type Outcome string

// Check outcomes.
const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// unknown is the outcome displayed for a check that did not finish.
const unknown Outcome = "unknown"

// warned is the outcome in the table for a check that passed only because its findings are tolerated.
const warned Outcome = "warning"

// displayOutcome returns the outcome to show in tables and JUnit reports.
func (r Result) displayOutcome() Outcome {
	if r.Unknown {
		return unknown
	}
	return r.Outcome
}

// Report holds the results of a verify run. Its JSON form is stable: fields are only ever added.
type Report struct {
	// Cluster is the name of the cluster in the stack.
	Cluster string `json:"cluster"`
	// Healthy is true if at least one check ran and none failed.
	Healthy bool `json:"healthy"`
	// Error explains why the cluster could not be checked, or could be checked only in part. It is empty if
	// every check completed or a failure was found.
	Error string `json:"error,omitempty"`
	// Started is the start time of the run, and Seconds is its duration.
	Started time.Time `json:"started"`
	Seconds float64   `json:"seconds"`
	// Checks lists all checks in a fixed order, including those that were skipped.
	Checks []Result `json:"checks"`

	// Usage is true if Error was caused by invalid options.
	Usage bool `json:"-"`
	// incomplete is true if Error lists the unknown checks.
	incomplete bool
}

// Result is the result of one check.
type Result struct {
	// Name is the name of the check, as accepted by --only.
	Name string `json:"name"`
	// Title is a short description of the check.
	Title string `json:"title"`
	// Outcome is "ok", "failed" or "skipped".
	Outcome Outcome `json:"outcome"`
	// Unknown is true if the check did not finish: it was interrupted, timed out although the machines responded,
	// or could not read something that it evaluates. No problem was found, but Outcome is "failed" because the check
	// could not confirm that the cluster is healthy.
	Unknown bool `json:"unknown,omitempty"`
	// Summary is a short description of the result.
	Summary string `json:"summary,omitempty"`
	// Reason explains why the check was skipped.
	Reason string `json:"reason,omitempty"`
	// Undeclared is true if the check was skipped because the cluster does not have its component.
	Undeclared bool `json:"-"`
	// Persistent is true if the check's failures do not resolve over time, unless they involve a query of a broker.
	Persistent bool `json:"-"`
	// Symptom is true if the check also fails while a node is frozen, disconnected or waiting.
	Symptom bool `json:"-"`
	// Machines lists the machines that have findings or, if there are no findings, the machines that were
	// checked.
	Machines []string `json:"machines"`
	// Findings lists the problems that were found. It is empty if the outcome is "ok".
	Findings []Finding `json:"findings"`
	// Warnings lists things that work now but will fail under foreseeable conditions. Warnings do not affect
	// the outcome.
	Warnings []string `json:"warnings,omitempty"`
	// WarnedOf holds the topic that each of the leading warnings refers to, so that warnings that differ only
	// by topic can be merged for display.
	WarnedOf []string `json:"-"`
	// Tolerated is true if one of the warnings would fail the check outside an update.
	Tolerated bool `json:"-"`
	// Evidence lists what the check observed, even if it found no problems.
	Evidence []string `json:"evidence"`
	// Seconds is the duration of the check.
	Seconds float64 `json:"seconds"`
}

// Finding describes one problem.
type Finding struct {
	// Machine is the affected machine, or a comma-separated list of machines. It is empty only if the finding
	// applies to the cluster as a whole.
	Machine string `json:"machine,omitempty"`
	// Found is the actual state, and Expected is the desired state.
	Found    string `json:"found"`
	Expected string `json:"expected"`
	// Next is a command that helps to diagnose or fix the problem.
	Next string `json:"next"`

	// Kind is set for the findings that get special treatment.
	Kind Kind `json:"-"`
	// Topic is the affected topic, if any.
	Topic string `json:"-"`
	// Unit is set for a finding about the state of one systemd unit on Machine.
	Unit string `json:"-"`
	// NamesMachine is true if Found already names the affected machine.
	NamesMachine bool `json:"-"`
	// Late identifies what timed out, if the finding is only a timeout.
	Late Party `json:"-"`
	// To is the target machine of a failed connection, if it differs from Machine.
	To string `json:"-"`
	// All is true if the check needs all brokers. Asked is true if the check queried the broker on Machine.
	All   bool `json:"-"`
	Asked bool `json:"-"`
	// Cause is true if the finding is a root cause, which is never attributed to another finding.
	Cause bool `json:"-"`
	// Persistent is true if waiting cannot resolve the finding.
	Persistent bool `json:"-"`
	// NeedsRebuild is true if a replica must be copied from another broker.
	NeedsRebuild bool `json:"-"`
	// Tolerated is true if a successful update can leave the condition. It is then only a warning at the end of that update.
	Tolerated bool `json:"-"`
	// Follows is a comma-separated list of the machines whose failure caused this finding, and From describes
	// that failure.
	Follows string `json:"-"`
	From    string `json:"-"`
}

// Kind classifies a finding.
type Kind int

// The kinds of findings.
const (
	// Incomplete is a part of a check that could not run. A check with no other findings is unknown.
	Incomplete Kind = iota + 1
	// Disconnected and Frozen explain why a running server is unavailable or out of sync.
	Disconnected
	Frozen
	// WaitingNode is a node that its start check holds back.
	WaitingNode
	MissingTopic
	// LostEnsemble is a ZooKeeper ensemble without the brokers' cluster id.
	LostEnsemble
	OfflinePartition
	UnfinishedRestore
	// TopicDrift is a setting of a declared topic that differs from the declaration.
	TopicDrift
	// HarmfulSetting is a broker setting that makes clients fail.
	HarmfulSetting
	// DamagedFile explains why a node crashes, or would at its next start.
	DamagedFile
	// UnusableJava is a Java runtime with which a server cannot start.
	UnusableJava
	// StaleAddress is a node that listens on a former address of its host name.
	StaleAddress
)

// ExitCode returns 0 if the cluster is healthy, 10 if it is unhealthy, 1 if it could not be checked, and 2 if
// the options were invalid.
func (r Report) ExitCode() exit.Code {
	switch {
	case r.Usage:
		return exit.InvalidUsage
	case r.Error != "":
		return exit.Failed
	case r.Healthy:
		return exit.OK
	}
	return exit.Unhealthy
}

// Incomplete reports whether some checks are unknown and no other problem was found.
func (r Report) Incomplete() bool { return r.incomplete }

// Unhealthy returns the names of the checks that failed or did not finish in time.
func (r Report) Unhealthy() []string {
	var names []string
	for _, c := range r.Checks {
		if c.Outcome == Failed {
			names = append(names, c.Name)
		}
	}
	return names
}

// Reasons lists the failed checks, each with its first finding and the suggested next step.
func (r Report) Reasons() string {
	var all []string
	for _, c := range r.Checks {
		if c.Outcome != Failed {
			continue
		}
		text := c.Name
		if len(c.Findings) > 0 {
			text += " (" + c.Findings[0].Found + "; next: " + c.Findings[0].Next + ")"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// After returns a copy of the report for the end of a run that did the work of the given next steps. A finding that only
// suggests one of them has just survived it, so it suggests a diagnosis instead.
func (r Report) After(done ...string) Report {
	return r.withNext(func(next string) string {
		if slices.Contains(done, next) {
			return "this run did not repair it; to find the cause, run `ops doctor` and `ops logs`"
		}
		return next
	})
}

// DuringUpdate returns a copy of the report for a stack whose last update has not finished.
func (r Report) DuringUpdate() Report { return r.withNext(DuringUpdate) }

func (r Report) withNext(change func(string) string) Report {
	r.Checks = slices.Clone(r.Checks)
	for i, c := range r.Checks {
		r.Checks[i].Findings = slices.Clone(c.Findings)
		for j, f := range c.Findings {
			r.Checks[i].Findings[j].Next = change(f.Next)
		}
	}
	return r
}

// MayRecover reports whether any failure may resolve without intervention.
func (r Report) MayRecover() bool {
	return slices.ContainsFunc(r.Checks, func(c Result) bool {
		if len(c.Findings) > 0 && !slices.ContainsFunc(c.Findings, func(f Finding) bool { return !f.Persistent }) {
			return false
		}
		askedBroker := slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Asked })
		return c.Outcome == Failed && (!c.Persistent || askedBroker)
	})
}

// HasOnly reports whether all findings are of one kind.
func (r Report) HasOnly(k Kind) bool {
	return !slices.ContainsFunc(r.Checks, func(c Result) bool {
		return c.Unknown || slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Kind != k })
	})
}

// With returns a copy of the report in which the checks that were run again have their new results.
func (r Report) With(rerun Report) Report {
	merged := r
	merged.Checks = slices.Clone(r.Checks)
	for i, c := range rerun.Checks {
		if c.Outcome != Skipped {
			merged.Checks[i] = c
		}
	}
	merged.Healthy, merged.Error, merged.Seconds, merged.incomplete = false, rerun.Error, r.Seconds+rerun.Seconds, false
	if rerun.incomplete || (r.Error == "" || r.incomplete) && rerun.Error == NothingResponded {
		merged.Error = "" // the cluster responded during the earlier run
	}
	merged.Conclude()
	return merged
}

// Conclude sets Healthy from the results. It also sets Error if some checks are unknown and none failed.
func (r *Report) Conclude() {
	ran, unknown := false, []Result(nil)
	for _, c := range r.Checks {
		switch {
		case c.Unknown:
			unknown = append(unknown, c)
		case c.Outcome == Failed:
			return
		}
		ran = ran || c.Outcome == OK
	}
	if r.Error == "" && len(unknown) > 0 {
		r.Error, r.incomplete = describeUnknown(unknown), true
	}
	r.Healthy = ran && r.Error == ""
}

// NothingResponded is the Error of a report on a cluster in which no machine or broker responded.
const NothingResponded = "no machine or broker responded"
