package producer

import (
	"bytes"
	"fmt"
	"testing"

	"weir/jobs/program"
	"weir/testenv/golden"
)

// The reference page is generated from the program so that it cannot go out of date.
func TestReferenceIsUpToDate(t *testing.T) {
	var s Settings
	var page bytes.Buffer
	flags := program.NewFlags("weir-producer", &page)
	s.flags(flags)
	fmt.Fprint(&page, "<!-- Generated from the program; go test ./jobs/producer -run Reference -update rewrites it. -->\n\n# weir-producer\n\n"+
		"The producer of visits; [the demo](../demo.md) shows it at work. In a stack file, flags are a\njob's `args`, without their dashes. [JSON](json.md#weir-producer---manifest-file) has the fields of a manifest.\n\n")
	flags.Table(&page)
	fmt.Fprintf(&page, "\n## What it does\n\n%s", golden.PackageDoc(t, "."))
	fmt.Fprint(&page, "\n## Metrics\n\n`--metrics-address` has them at `/metrics`, and at `/healthy` whether the producer works: 503 if a\n"+
		"message has waited 15 s.\n\n")
	m := newMetrics()
	m.watch(nil, newStats(nil, false, m))
	program.MetricsTable(&page, m.registry)
	golden.File(t, "../../docs/reference/weir-producer.md", page.String())
}
