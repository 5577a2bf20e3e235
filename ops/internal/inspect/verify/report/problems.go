package report

import (
	"fmt"
	"strings"
)

// Problems returns one line per finding for the run log. It omits findings that are caused by unreachable
// machines.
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
		for _, f := range Merge(findings) {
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
