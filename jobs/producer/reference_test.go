package producer

import (
	"bytes"
	"fmt"
	"testing"

	"weir/jobs/internal/program"
	"weir/testenv/golden"
)

// The reference page is generated from the program so that it cannot go out of date.
func TestReferenceIsUpToDate(t *testing.T) {
	var s Settings
	var page bytes.Buffer
	flags := program.NewFlags("weir-producer", &page)
	s.flags(flags)
	fmt.Fprint(&page, "<!-- Generated from the program; go test ./jobs/producer -run Reference -update rewrites it. -->\n\n# weir-producer\n\n"+
		"Produces simulated page visits. See [the demo](../demo.md) for an example. In a stack file, set these flags in the\njob's `args`, without the leading dashes. The [JSON reference](json.md#weir-producer---manifest-file) describes the manifest.\n\n")
	flags.Table(&page)
	fmt.Fprintf(&page, "\n## Behavior\n\n%s", golden.PackageDoc(t, "."))
	fmt.Fprint(&page, "\n## Metrics\n\nThe producer serves `/metrics` and `/healthy` on `--metrics-address`. The health check returns 503 if a\n"+
		"message has been unacknowledged for more than 15 seconds.\n\n")
	m := newMetrics()
	m.watch(nil, newStats(nil, false, m))
	program.MetricsTable(&page, m.registry)
	golden.File(t, "../../docs/reference/weir-producer.md", page.String())
}
