package verify

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"weir/ops/internal/inspect/verify/report"
)

// maxFindings limits the findings per check to keep the report readable. Further findings are only counted.
const maxFindings = 20

// recorder collects the findings of a running check. If the check times out, the recorder keeps the existing
// findings and ignores later ones.
type recorder struct {
	mu       sync.Mutex
	sealed   bool
	findings []report.Finding
	dropped  int
	evidence []string
	warnings []string
	warnedOf []string
	summary  string
	machines []string
	waiting  string
	// stopped reports whether the run was canceled.
	stopped func() bool
	// afterChange is Options.AfterChange.
	afterChange bool
	// tolerated is true if a finding has become a warning.
	tolerated bool
}

// fail adds findings. It ignores them after the run is canceled, because they would be caused by the
// cancellation.
func (r *recorder) fail(findings ...report.Finding) {
	if r.stopped != nil && r.stopped() {
		return
	}
	for _, f := range findings {
		if r.afterChange && f.Tolerated {
			r.warn(f.Machine + ": " + f.Found + "; " + f.Next)
			r.add(func() { r.tolerated = true })
		} else {
			r.keep(f)
		}
	}
}

func (r *recorder) keep(findings ...report.Finding) {
	r.add(func() {
		room := max(0, maxFindings-len(r.findings))
		kept := min(room, len(findings))
		r.findings = append(r.findings, findings[:kept]...)
		r.dropped += len(findings) - kept
	})
}

// note records an observation as evidence, whether or not the check passes.
func (r *recorder) note(format string, args ...any) {
	r.add(func() { r.evidence = append(r.evidence, fmt.Sprintf(format, args...)) })
}

// warn adds warnings, which do not fail the check.
func (r *recorder) warn(warnings ...string) {
	r.add(func() { r.warnings = append(r.warnings, warnings...) })
}

// warnTopics is like warn, but also records the topics that the warnings refer to.
func (r *recorder) warnTopics(topics, warnings []string) {
	r.add(func() { r.warnedOf, r.warnings = append(r.warnedOf, topics...), append(r.warnings, warnings...) })
}

// summarize sets the short summary that is shown if the check passes.
func (r *recorder) summarize(format string, args ...any) {
	r.add(func() { r.summary = fmt.Sprintf(format, args...) })
}

// failed reports whether there are any findings.
func (r *recorder) failed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.findings) > 0
}

// addMachines records the machines that the check involves.
func (r *recorder) addMachines(machines ...string) {
	r.add(func() { r.machines = append(r.machines, machines...) })
}

// setActivity records what the check is waiting for, which is reported if it times out.
func (r *recorder) setActivity(format string, args ...any) {
	r.add(func() { r.waiting = fmt.Sprintf(format, args...) })
}

func (r *recorder) add(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.sealed {
		change()
	}
}

// seal stops recording and returns the result, without its name and duration.
func (r *recorder) seal() report.Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sealed = true
	out := report.Result{
		Outcome: report.OK, Machines: slices.Clone(r.machines),
		Findings: slices.Clone(r.findings), Evidence: slices.Clone(r.evidence), Summary: r.summary,
		Warnings: slices.Clone(r.warnings), WarnedOf: slices.Clone(r.warnedOf), Tolerated: r.tolerated,
	}
	if r.dropped > 0 {
		out.Evidence = append(out.Evidence, fmt.Sprintf("and %d more findings", r.dropped))
	}
	if len(out.Findings) > 0 {
		out.Outcome, out.Machines = report.Failed, nil
		for _, f := range out.Findings {
			if f.Machine != "" {
				out.Machines = append(out.Machines, strings.Split(f.Machine, ", ")...)
			}
		}
	}
	slices.Sort(out.Machines)
	out.Machines = orEmpty(slices.Compact(out.Machines))
	out.Findings, out.Evidence = orEmpty(out.Findings), orEmpty(out.Evidence)
	return out
}

// orEmpty replaces a nil slice with an empty one, so that it is encoded as [] rather than null in JSON.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

func (r *recorder) waitingFor() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.waiting
}
