package docs

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka/procedure/safety"
	"weir/testenv/golden"
)

const safetyIntroduction = `<!-- Generated from provision/kafka/procedure/safety; go test ./docs -run Reference -update rewrites it. -->

# Checks before a stop or a leader change

In addition to [the ISR and the quorum](../changes.md#when-a-broker-may-restart), weir checks these facts before it stops a Kafka node, deletes a replica or
changes a leader. A fact that is bad or unknown blocks the change, unless an exemption applies. An election or a maintenance omits only the affected partitions.

| Check | Requirement |
|---|---|
`

func TestSafetyReference_IsUpToDate(t *testing.T) {
	var page strings.Builder
	page.WriteString(safetyIntroduction)
	for _, r := range safety.Requirements() {
		fmt.Fprintf(&page, "| %s | %s |\n", r.Check, r.Text)
	}
	page.WriteString("\n## Exemptions\n\n| Case | Checks | Reason |\n|---|---|---|\n")
	for _, e := range safety.Exemptions() {
		var checks []string
		for _, c := range e.Checks {
			checks = append(checks, string(c))
		}
		if e.Warns {
			e.Reason += " A rolling restart warns."
		}
		fmt.Fprintf(&page, "| %s | %s | %s |\n", e.Case, strings.Join(checks, ", "), e.Reason)
	}
	page.WriteString("\n## Outside the decision\n\n| Case | Reason |\n|---|---|\n")
	for _, o := range safety.Omissions() {
		fmt.Fprintf(&page, "| %s | %s |\n", o.Case, o.Reason)
	}
	golden.File(t, "reference/safety.md", page.String())
}
