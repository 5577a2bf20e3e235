package docs

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka/procedure"
	"weir/testenv/golden"
)

const proceduresIntroduction = `<!-- Generated from provision/kafka/procedure/table.go; go test ./docs -run Reference -update rewrites it. -->

# Unfinished procedures

This page lists the result of each request while a procedure is [unfinished](../changes.md#resume-an-interrupted-run). The same
rules apply to two changes in one run of ~ops up~.

- A request that proceeds must still pass [its gates](../changes.md#when-a-broker-may-restart).
- A request that waits does not start until the procedure has finished, and pauses if it is already running.
- If a drain is refused, or the change that would follow it, ~ops up~ moves no partitions.
- Other requests that restart no broker or controller and move no partitions, such as creating a topic, always proceed.

The requests are:

`

// TestProceduresReference_IsUpToDate generates the table of unfinished procedures and requests.
func TestProceduresReference_IsUpToDate(t *testing.T) {
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(proceduresIntroduction, "~", "`"))
	for _, request := range procedure.Requests() {
		fmt.Fprintf(&page, "- %s\n", capitalize(request.Request()))
	}
	for _, unfinished := range procedure.Procedures() {
		fmt.Fprintf(&page, "\n## %s\n\n| Request | Result | Next step |\n|---|---|---|\n", capitalize(unfinished.Title()))
		for _, e := range procedure.Row(unfinished) {
			var requests []string
			for _, request := range e.Requests {
				requests = append(requests, request.Request())
			}
			next, _, _ := strings.Cut(cmp.Or(e.Next, "continue the procedure with the command that `ops status` prints"), " (docs/")
			if e.Verdict == procedure.Proceeds {
				requests, next = []string{"any other"}, ""
			}
			if len(e.Requests) == len(procedure.Requests()) {
				requests = []string{"any"}
			}
			result := strings.TrimSpace(string(e.Verdict) + " " + string(e.When))
			fmt.Fprintf(&page, "| %s | %s | %s |\n", capitalize(strings.Join(requests, "; ")), capitalize(result), capitalize(next))
		}
	}
	golden.File(t, "reference/procedures.md", page.String())
}

func capitalize(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
