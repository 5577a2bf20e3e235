package verify

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"weir/ops/inspect/verify/report"
)

// maxFindings limits the findings that one check reports, for people to read them; the others
// are only counted.
const maxFindings = 20

// record collects the findings of a check while it runs. If the check runs out of time, the
// record keeps what it has and drops what is added later.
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
	// stopped says that the run was ended from outside.
	stopped func() bool
}

// fail adds findings. What is found once the run was stopped follows from that.
func (r *recorder) fail(findings ...report.Finding) {
	if r.stopped == nil || !r.stopped() {
		r.keep(findings...)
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

// note adds evidence: what was seen, also where all is well.
func (r *recorder) note(format string, args ...any) {
	r.add(func() { r.evidence = append(r.evidence, fmt.Sprintf(format, args...)) })
}

// warn adds what is to be known although nothing is wrong now.
func (r *recorder) warn(warnings ...string) {
	r.add(func() { r.warnings = append(r.warnings, warnings...) })
}

// warnOf is like warn, for a warning about each of some topics.
func (r *recorder) warnTopics(topics, warnings []string) {
	r.add(func() { r.warnedOf, r.warnings = append(r.warnedOf, topics...), append(r.warnings, warnings...) })
}

// sum says in a few words what was seen where all is well.
func (r *recorder) summarize(format string, args ...any) {
	r.add(func() { r.summary = fmt.Sprintf(format, args...) })
}

// failed says that something was found.
func (r *recorder) failed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.findings) > 0
}

// on names machines that take part.
func (r *recorder) addMachines(machines ...string) {
	r.add(func() { r.machines = append(r.machines, machines...) })
}

// doing says what the check waits for from now on, should its time run out.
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

// seal ends the record and returns its result, without name and time.
func (r *recorder) seal() report.Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sealed = true
	out := report.Result{
		Outcome: report.OK, Machines: slices.Clone(r.machines),
		Findings: slices.Clone(r.findings), Evidence: slices.Clone(r.evidence), Summary: r.summary,
		Warnings: slices.Clone(r.warnings), WarnedOf: slices.Clone(r.warnedOf),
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

// orEmpty keeps lists of the JSON form lists, never null.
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
