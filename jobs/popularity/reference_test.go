package popularity

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"testing"

	"weir/jobs/internal/program"
	"weir/testenv/golden"
)

// The reference page is generated from the program so that it cannot go out of date.
func TestReferenceIsUpToDate(t *testing.T) {
	var s Settings
	var page bytes.Buffer
	flags := program.NewFlags("weir-popularity", &page)
	s.flags(flags)
	fmt.Fprint(&page, "<!-- Generated from the program; go test ./jobs/popularity -run Reference -update rewrites it. -->\n\n# weir-popularity\n\n"+
		"Ranks pages by popularity. See [the demo](../demo.md) for an example. In a stack file, set these flags in the\njob's `args`, without the leading dashes. The [JSON reference](json.md#records-in-topicpopularity-partitionpage) describes the published records.\n\n")
	flags.Table(&page)
	for _, section := range []struct{ title, dir string }{
		{"Guarantees", "."}, {"State on disk", "store/disk"}, {"State in PostgreSQL", "store/postgres"},
		{"What it publishes", "snapshot"}, {"Views", "view"}, {"Page and API", "web"},
	} {
		fmt.Fprintf(&page, "\n## %s\n\n%s", section.title, golden.PackageDoc(t, section.dir))
	}
	fmt.Fprint(&page, "\n### Endpoints\n\nThe OpenAPI specification is served at `/v1/openapi.json`.\n\n| Endpoint | Description |\n|---|---|\n")
	requests(t, &page)
	fmt.Fprint(&page, "\n## Metrics\n\nThe calculator serves `/metrics` and `/healthy` on `--metrics-address`. The health check returns 503 while the\n"+
		"state is loading, or if a commit is more than 15 seconds overdue. `/state` returns 409 if a file of the state was deleted or truncated.\n\n")
	program.MetricsTable(&page, newMetrics().registry)
	golden.File(t, "../../docs/reference/weir-popularity.md", page.String())
}

// requests writes a table row for each endpoint in openapi.json.
func requests(t *testing.T, page io.Writer) {
	t.Helper()
	text, err := os.ReadFile("web/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	var api struct {
		Paths map[string]map[string]struct{ Summary, Description string }
	}
	if err := json.Unmarshal(text, &api); err != nil {
		t.Fatal(err)
	}
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		for method, r := range api.Paths[path] {
			fmt.Fprintf(page, "| `%s %s` | %s. %s |\n", bytes.ToUpper([]byte(method)), path, r.Summary, r.Description)
		}
	}
}
