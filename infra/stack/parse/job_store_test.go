package parse_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

func TestJobs_DatabasePasswordAndInstances(t *testing.T) {
	const plain = "postgres://u@db/f"
	for _, c := range []struct {
		first, second string
		valid, unsafe bool
	}{
		{plain, plain, true, false},
		{"postgres://u:made-up@db/f", "postgres://u:made-up@db/f", true, true},
		{plain + "?password=made-up", plain + "?password=made-up", true, true},
		{plain, plain + "2", false, false},
		{"", "", false, false},
	} {
		src := parsetest.Source("test")
		src.Cluster = fmt.Appendf(nil, `{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true},
kafka: {mode: kraft, version: 4.4.0}, topics: [{name: t}],
jobs: [{name: c, kind: popularity, machine: a, topic: t, args: {store: %q}}, {name: d, kind: popularity, machine: a, topic: t, args: {store: %q}}]}`, c.first, c.second)
		config, err := parse.Cluster(src)
		if (err == nil) != c.valid {
			t.Errorf("%+v: got %v, want valid: %t", c, err, c.valid)
		}
		if err != nil {
			continue
		}
		got := fmt.Sprint(catalog.Unsafe(config))
		if strings.Contains(got, "ops secret set job.d") != c.unsafe || strings.Contains(got, "made-up") {
			t.Errorf("%+v: got %s, want a refusal without the password: %t", c, got, c.unsafe)
		}
		if got := catalog.UsedSecrets(config); !slices.Contains(got, "job.d") {
			t.Errorf("got the secrets %q, want job.d", got)
		}
	}
}
