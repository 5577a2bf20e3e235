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
	golden.File(t, "../../docs/reference/preflight.md", "<!-- Generated from the package; go test ./provision/preflight -run Reference -update rewrites it. -->\n\n"+
		"# The checks of ops preflight\n\n[Machines](../machines.md) says how to use them.\n\n"+text)
}
