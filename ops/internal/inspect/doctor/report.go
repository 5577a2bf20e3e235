// Package doctor diagnoses problems that prevent an operator from managing a cluster. It checks everything from
// the workstation to the brokers and lists the problems in the order in which they should be fixed.
//
// It has no prerequisites. If something is missing, the checks that depend on it are skipped with a reason and
// the remaining checks still run.
package doctor

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"weir/ops/internal/access/denial"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// State is the result of a check.
type State string

// Check states. Advice recommends a change but is not a failure. Skipped means that the check could not run
// because an earlier one failed.
const (
	OK      State = "ok"
	Bad     State = "bad"
	Advice  State = "advice"
	Skipped State = "skipped"
)

// Finding is the result of one check.
type Finding struct {
	// Part is "computer", "stack", "machine" or "cluster". Subject names what was checked within that part.
	Part    string `json:"part"`
	Subject string `json:"subject"`
	State   State  `json:"state"`
	Found   string `json:"found"`
	// Fix is the suggested next step. It is empty if no action is needed.
	Fix string `json:"fix,omitempty"`
}

// Report holds all findings, in the order in which to fix them. Its JSON form is stable: fields
// are only ever added.
type Report struct {
	// Well is true if no finding has the state "bad".
	Well     bool      `json:"well"`
	Findings []Finding `json:"findings"`
	// UnappliedEdits lists the keys in which the checkout differs from the last successful update.
	UnappliedEdits []string `json:"unappliedEdits,omitempty"`
	// Health is the result of the read-only checks of ops verify. It is omitted if the cluster is unknown.
	Health *report.Health `json:"health,omitempty"`
	// Denials lists the most frequent requests that were denied in the last hour, and that the ACLs still deny.
	Denials []denial.Denial `json:"denials,omitempty"`
	// FailedLogins lists the most frequent failed authentications of the last hour.
	FailedLogins []denial.FailedLogin `json:"failedLogins,omitempty"`

	// wrongMounts lists the machines with a data directory that is not on its disk, and fullDisks the machines with a full one.
	wrongMounts, fullDisks []string
	// inactive lists the machines with a service that is stopped or still starting, and crashing those with one in a crash loop.
	inactive, crashing []string
	// diagnosedJobs lists the units of the crashed jobs that have a specific finding.
	diagnosedJobs []string
	// damaged lists the machines with a damaged file.
	damaged []string
	// drifted lists the machines on which a crashed service has a changed file.
	drifted []string
	// ensembleLost is true if ZooKeeper does not have the brokers' cluster id.
	ensembleLost bool
	// unfit lists the machines that fail a preflight check, or whose Java cannot start a server.
	unfit []string
	// blocked is the fix for the consequences of a broken connection or a frozen process. It is empty if there is neither.
	blocked string
	// needsUpdate is true if there is no finished update to return to.
	needsUpdate bool
}

// add records a finding. If found has hints, they become part of the fix. They come first, because they are
// specific to the error.
func (r *Report) add(part, subject string, state State, found, fix string) {
	found, fixes := hint.Split(found)
	if !strings.Contains(strings.Join(fixes, "\n"), fix) {
		fixes = append(fixes, fix)
	}
	r.Findings = append(r.Findings, Finding{part, subject, state, found, strings.Join(fixes, "; ")})
}

// Check adds a Bad finding if err is not nil and an OK finding otherwise. It reports whether the check passed.
func (r *Report) Check(part, subject string, err error, okText, fix string) bool {
	if err != nil {
		r.add(part, subject, Bad, hint.Message(err), fix)
		return false
	}
	r.add(part, subject, OK, okText, "")
	return true
}

// Skip records that a check was skipped, and why. It omits any hint, which belongs to the check that failed.
func (r *Report) Skip(part, subject, why string) {
	why, _ = hint.Split(why)
	r.add(part, subject, Skipped, why, "")
}

// Advise records a recommendation.
func (r *Report) Advise(part, subject, found, fix string) { r.add(part, subject, Advice, found, fix) }

// Unfinished recommends continuing each unfinished procedure, except a quorum recovery, which LostQuorum reports.
func (r *Report) Unfinished(o procedure.Observation) {
	for _, u := range o.Unfinished {
		state := Advice
		switch u.Kind {
		case procedure.Recovery:
			continue
		case procedure.Restore: // clients would miss records
			state = Bad
		}
		r.add("stack", "run", state, u.String()+"; remaining steps: "+strings.Join(u.Remaining, ", then "), u.Next)
	}
}

// RequireUpdate makes the fixes suggest ops up instead of ops repair, which needs a finished update.
func (r *Report) RequireUpdate() { r.needsUpdate = true }

// Passed reports whether a subject was checked successfully.
func (r Report) Passed(part, subject string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.State == OK && f.Part == part && f.Subject == subject })
}

// failed reports whether a problem was recorded for one of the subjects.
func (r *Report) failed(part string, subjects ...string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.State == Bad && f.Part == part && slices.Contains(subjects, f.Subject) })
}

// Conclude sets Well from the findings and returns the report.
func (r *Report) Conclude() Report {
	r.Well = true
	for i, f := range r.Findings {
		if r.needsUpdate {
			r.Findings[i].Fix = report.DuringUpdate(f.Fix)
		}
		if f.State == Bad {
			r.Well = false
		}
	}
	return *r
}

// hasFixOf reports whether the fix of an earlier finding on the same subject ends with this one's.
func (f Finding) hasFixOf(earlier Finding) bool {
	return earlier.State != OK && earlier.Part == f.Part && earlier.Subject == f.Subject && strings.HasSuffix(earlier.Fix, f.Fix)
}

// Write writes a report as human-readable text. Findings keep their order, because later failures may be caused
// by earlier ones.
func Write(w io.Writer, r Report, style table.Style) error {
	var out strings.Builder
	t := table.Table{Style: style}
	bad := 0
	for _, f := range r.Findings {
		add := t.Row
		if f.State == Bad {
			add = t.BadRow
			bad++
		}
		add(string(f.State), f.Part, f.Subject, table.Clean(f.Found))
	}
	if _, err := t.WriteTo(&out); err != nil {
		return err
	}
	out.WriteString("\n")
	for i, f := range r.Findings {
		if f.Fix != "" && f.State != OK && !slices.ContainsFunc(r.Findings[:i], f.hasFixOf) {
			fmt.Fprintf(&out, "%s %s: %s\n", f.Part, f.Subject, table.Clean(f.Fix))
		}
	}
	out.WriteString(grants(r.Denials))
	if r.Health != nil {
		fmt.Fprintln(&out, r.Health.Line(style))
	}
	switch {
	case bad > 0:
		fmt.Fprintf(&out, "%s found; apply the fixes in the order listed\n", phrase.Count(bad, "problem"))
	case slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Part == "stack" && f.Subject == "run" }):
		out.WriteString("no check failed, but a change has not finished; see above\n")
	case len(r.Denials)+len(r.FailedLogins) > 0:
		out.WriteString("no check failed, but clients were denied; see above\n")
	case slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Part == "cluster" && f.Subject == "jobs" && f.State == Advice }):
		out.WriteString("no check failed, but a job needs attention; see above\n")
	default:
		out.WriteString("no problems found\n")
	}
	_, err := io.WriteString(w, out.String())
	return err
}
