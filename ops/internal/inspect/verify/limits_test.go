package verify

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
)

func TestEvalLimits_UsesDeclaredLimit(t *testing.T) {
	c := &checker{cluster: article()}
	c.cluster.Kafka.OpenFiles = 500_000
	for name, tt := range map[string]struct {
		process status.Process
		want    string
	}{
		"as declared":      {status.Process{Limit: 500_000, Files: 90_000}, ""},
		"only the default": {status.Process{Limit: 100_000}, "at least 500000"},
		"nearly exhausted": {status.Process{Limit: 500_000, Files: 450_000}, "raise kafka.openFiles"},
	} {
		got := ""
		for _, f := range c.evalLimits(status.Machine{Name: "node1", Files: 1 << 20}, status.Service{Component: inventory.KafkaService, Process: &tt.process}) {
			got += f.Expected + f.Next
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
