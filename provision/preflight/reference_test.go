package preflight

import (
	"strings"
	"testing"

	"weir/testenv/golden"
)

// The reference page is generated from the package comment, which must document every check.
func TestTheReferenceOfChecksIsUpToDate(t *testing.T) {
	text := golden.PackageDoc(t, ".")
	for _, c := range checks {
		if !strings.Contains(text, "\n  - "+c.name+": ") {
			t.Errorf("the comment of the package says nothing of the check %s", c.name)
		}
	}
	_, text, _ = strings.Cut(text, "\n### ") // the introduction is for callers of the package
	golden.File(t, "../../docs/reference/preflight.md", "<!-- Generated from the package documentation. Do not edit. To regenerate, run: go test ./provision/preflight -run Reference -update -->\n\n"+
		"# Preflight checks\n\n[Machines](../machines.md) describes how to run these checks with `ops preflight`.\n"+
		"A refusal blocks changes to the machine, and advice does not.\n\n### "+text)
}
