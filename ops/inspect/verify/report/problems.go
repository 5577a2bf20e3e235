package report

import (
	"fmt"
	"strings"
)

// Problems returns a line for each finding, for the log of a run. It leaves out findings that
// follow from machines that are away.
func (r Report) Problems() []string {
	var all []string
	if r.Error != "" {
		all = append(all, "the cluster could not be checked: "+r.Error)
	}
	for _, c := range r.Checks {
		if c.Outcome != Failed || c.Unknown {
			continue
		}
		findings, _ := WithoutConsequences(c.Findings)
		for _, f := range mergeFindings(findings) {
			all = append(all, c.Name+": "+f.line())
		}
	}
	return all
}

func (f Finding) line() string {
	text := strings.Join(strings.Fields(f.Found), " ")
	if f.Machine != "" {
		text = f.Machine + ": " + text
	}
	return fmt.Sprintf("%s; expected %s", text, f.Expected)
}
