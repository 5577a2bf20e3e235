// Package report holds the results of checks, and writes them for people and programs.
package report

import (
	"slices"
	"strings"
	"time"

	"weir/ops/exit"
)

// Outcome is the end of a check: "ok", "failed" or "skipped".
type Outcome string

// The outcomes there are.
const (
	OK      Outcome = "ok"
	Failed  Outcome = "failed"
	Skipped Outcome = "skipped"
)

// unknown is shown for a check that did not finish.
const unknown Outcome = "unknown"

// shown returns the outcome for people and test reports.
func (r Result) displayOutcome() Outcome {
	if r.Unknown {
		return unknown
	}
	return r.Outcome
}

// Report has the results of a run. Its JSON form is stable: fields are only added.
type Report struct {
	// Cluster is the name of the cluster in the stack.
	Cluster string `json:"cluster"`
	// Healthy means that at least one check ran and none failed.
	Healthy bool `json:"healthy"`
	// Error says why the cluster could not be checked, or not all of it. It is empty where
	// everything was checked, or something is wrong.
	Error string `json:"error,omitempty"`
	// Started is the begin of the run, and Seconds its duration.
	Started time.Time `json:"started"`
	Seconds float64   `json:"seconds"`
	// Checks has all checks in a fixed order, also those that were skipped.
	Checks []Result `json:"checks"`

	// Usage means that Error is a mistake in the options.
	Usage bool `json:"-"`
	// late means that Error names checks that ran out of time.
	late bool
}

// Result is the result of one check.
type Result struct {
	// Name is the name of the check, as for --only.
	Name string `json:"name"`
	// Title says in a few words what is checked.
	Title string `json:"title"`
	// Outcome is "ok", "failed" or "skipped".
	Outcome Outcome `json:"outcome"`
	// Unknown means that the check did not finish: it was interrupted, or time ran out although
	// the machines answer. Nothing is known to be wrong then. Outcome is "failed", as nothing is
	// known to be right either.
	Unknown bool `json:"unknown,omitempty"`
	// Summary says in a few words what was found.
	Summary string `json:"summary,omitempty"`
	// Reason says why the check was skipped.
	Reason string `json:"reason,omitempty"`
	// Machines lists the machines of the findings, or those that took part.
	Machines []string `json:"machines"`
	// Findings lists what is wrong. It is empty where the outcome is ok.
	Findings []Finding `json:"findings"`
	// Warnings lists what works now and will fail in a foreseeable case. The outcome can still be ok.
	Warnings []string `json:"warnings,omitempty"`
	// WarnedOf names the topic of each of the first warnings, so that people read the same only once.
	WarnedOf []string `json:"-"`
	// Evidence lists the observations, also where nothing is wrong.
	Evidence []string `json:"evidence"`
	// Seconds is the duration of the check.
	Seconds float64 `json:"seconds"`
}

// Finding is one thing that is wrong.
type Finding struct {
	// Machine names the machine; several are joined by commas. It is empty only where the
	// cluster as a whole is meant.
	Machine string `json:"machine,omitempty"`
	// Found is the actual state, and Expected the correct one.
	Found    string `json:"found"`
	Expected string `json:"expected"`
	// Next is a command that helps to find the cause, or removes it.
	Next string `json:"next"`

	// Topic is the one that the finding is about, if it is about one.
	Topic string `json:"-"`
	// Late names who did not answer in time, where nothing else is wrong.
	Late Party `json:"-"`
	// To is the target of a connection, where that is another machine than Machine.
	To string `json:"-"`
	// All means that the check needs all brokers; Asked, that it asked the broker of Machine.
	All   bool `json:"-"`
	Asked bool `json:"-"`
	// Cause means that the finding explains others, and is explained by none.
	Cause bool `json:"-"`
	// Follows names the machines, joined by commas, whose failure explains this finding, and From
	// is what is wrong with them.
	Follows string `json:"-"`
	From    string `json:"-"`
}

// ExitCode returns 0 if the cluster is healthy, 10 if it is not, 1 if it could not be checked
// at all, and 2 if the options made no sense.
func (r Report) ExitCode() exit.Code {
	switch {
	case r.Usage:
		return exit.Misused
	case r.Error != "":
		return exit.Failed
	case r.Healthy:
		return exit.OK
	}
	return exit.Unhealthy
}

// Late reports whether time ran out for some checks and nothing is known to be wrong.
func (r Report) TimedOut() bool { return r.late }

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

// Reasons names the failed checks, each with the first thing that is wrong and what helps.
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

// lasting lists checks whose findings do not go away by waiting.
var persistentChecks = []string{"disk", "clock", "limits"}

// Settles reports whether a finding may go away by itself.
func (r Report) MayRecover() bool {
	return slices.ContainsFunc(r.Checks, func(c Result) bool {
		return c.Outcome == Failed && (!slices.Contains(persistentChecks, c.Name) || slices.ContainsFunc(c.Findings, func(f Finding) bool { return f.Asked }))
	})
}

// With returns the report with the newest results of checks that ran again.
func (r Report) With(rerun Report) Report {
	merged := r
	merged.Checks = slices.Clone(r.Checks)
	for i, c := range rerun.Checks {
		if c.Outcome != Skipped {
			merged.Checks[i] = c
		}
	}
	merged.Healthy, merged.Error, merged.Seconds, merged.late = false, rerun.Error, r.Seconds+rerun.Seconds, false
	if rerun.late || (r.Error == "" || r.late) && rerun.Error == NothingResponded {
		merged.Error = "" // something answered before
	}
	merged.Conclude()
	return merged
}

// Judge sets Healthy from the results, and Error where some checks are unknown and none failed.
func (r *Report) Conclude() {
	ran, unknown := false, []string(nil)
	for _, c := range r.Checks {
		switch {
		case c.Unknown:
			unknown = append(unknown, c.Name)
		case c.Outcome == Failed:
			return
		}
		ran = ran || c.Outcome == OK
	}
	if r.Error == "" && len(unknown) > 0 {
		r.Error, r.late = tooSlow(unknown), true
	}
	r.Healthy = ran && r.Error == ""
}

// NobodyAnswered is the error of a report on a cluster in which nothing answered.
const NothingResponded = "no machine and no broker answered, so nothing could be checked"
