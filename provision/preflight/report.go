package preflight

import (
	"errors"
	"slices"
	"time"

	"weir/provision/machine"
)

// Severity is the importance of a finding.
type Severity string

// Severities of findings.
const (
	// Refuse means that the machine must not be changed until the problem is fixed.
	Refuse Severity = "refuse"
	// Advise means that the machine will work, but a change is recommended.
	Advise Severity = "advise"
)

// Outcome is the result of a check.
type Outcome string

// Outcomes of a check, from best to worst.
const (
	OK      Outcome = "ok"
	Skipped Outcome = "skipped"
	Advised Outcome = "advice"
	Refused Outcome = "refused"
)

// Report holds the results of all checks. Its JSON format is stable: fields may be added but are never removed.
type Report struct {
	Cluster string `json:"cluster"`
	// Fit is true if no machine was refused.
	Fit     bool      `json:"fit"`
	Started time.Time `json:"started"`
	Seconds float64   `json:"seconds"`
	// Checks lists all checks in a fixed order, including skipped ones.
	Checks []Result `json:"checks"`
}

// Result is the result of one check.
type Result struct {
	Name string `json:"name"`
	// Title describes the condition that is met if the outcome is ok.
	Title   string  `json:"title"`
	Outcome Outcome `json:"outcome"`
	// Findings lists the problems found, in machine order.
	Findings []Finding `json:"findings"`
	// Evidence lists the facts that were observed on machines that passed.
	Evidence []Note `json:"evidence"`
}

// Note is an observed fact. If Machine is empty, it applies to all machines.
type Note struct {
	Machine string `json:"machine,omitempty"`
	Text    string `json:"text"`
}

// Finding is a problem that a check found on a machine.
type Finding struct {
	Machine  string   `json:"machine"`
	Severity Severity `json:"severity"`
	Found    string   `json:"found"`
	Expected string   `json:"expected"`
	// Evidence holds raw details from the machine that go beyond Found. It may be empty.
	Evidence string `json:"evidence,omitempty"`
	Next     string `json:"next"`

	err error // set if the machine could not be reached
}

// Findings returns all findings with the given severity, in check order.
func (r Report) Findings(s Severity) []Finding {
	var all []Finding
	for _, c := range r.Checks {
		for _, f := range c.Findings {
			if f.Severity == s {
				all = append(all, f)
			}
		}
	}
	return all
}

// Err returns nil if all machines passed. Otherwise it joins, in name order, a *machine.Refusal for each
// refused machine and the connection error of each unreachable one.
func (r Report) Err() error {
	refused := map[string]*machine.Refusal{}
	errs := map[string]error{}
	for _, c := range r.Checks {
		for _, f := range c.Findings {
			switch {
			case f.Severity != Refuse:
			case f.err != nil:
				errs[f.Machine] = f.err
			default:
				if refused[f.Machine] == nil {
					refused[f.Machine] = &machine.Refusal{Machine: f.Machine}
					errs[f.Machine] = refused[f.Machine]
				}
				refused[f.Machine].Reasons = append(refused[f.Machine].Reasons,
					machine.Reason{Check: c.Name, Found: f.Found, Expected: f.Expected, Next: f.Next})
			}
		}
	}
	var all []error
	for _, name := range sortedKeys(errs) {
		all = append(all, errs[name])
	}
	return errors.Join(all...)
}

// OnlyUnreachable reports whether all refusals are due to unreachable machines. In that case work can continue on the
// others, and any operation that needs an unreachable machine reports its own error.
func (r Report) OnlyUnreachable() bool {
	return !slices.ContainsFunc(r.Findings(Refuse), func(f Finding) bool { return f.err == nil })
}

// setOutcomes derives the outcomes and Fit from the findings.
func (r *Report) setOutcomes() {
	r.Fit = true
	for i := range r.Checks {
		c := &r.Checks[i]
		for _, f := range c.Findings {
			switch {
			case f.Severity == Refuse:
				c.Outcome, r.Fit = Refused, false
			case c.Outcome == OK:
				c.Outcome = Advised
			}
		}
	}
}
