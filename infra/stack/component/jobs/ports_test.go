package jobs

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

func TestPortsOfCluster(t *testing.T) {
	state := filepath.Join(t.TempDir(), "dev.json")
	text := fmt.Appendf(nil, `{"checkpoint": {"latest": {"resources": [{"type": "weir:index:Job", "parent": "urn:pulumi:dev::shop::weir:index:Cluster::events",
		"inputs": {"cluster": "events-dev", "name": "producer", "args": ["--%s=10.0.0.1:9405"]}}]}}}`, MetricsFlag)
	if err := os.WriteFile(state, text, 0o600); err != nil {
		t.Fatal(err)
	}
	stored := map[string]int{"producer": 9405}
	for _, c := range []struct {
		name, resource, cluster string
		want                    map[string]int
	}{
		{"same resource", "events", "", stored},
		{"renamed resource", "orders", "events-dev", stored},
		{"another cluster", "audit", "audit-dev", nil},
		{"the stack file's cluster", "", "", nil},
	} {
		if got := (Component{}).PortsOfCluster(state, c.resource, c.cluster); !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
