package app

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"weir/infra/stack/catalog"
	"weir/ops/internal/drive"
)

func TestParseConfig_KeepsJobPortFromSharedState(t *testing.T) {
	p, shared := drive.Project{Root: t.TempDir()}, t.TempDir()
	states := filepath.Join(shared, ".pulumi", "stacks", "weir")
	err := errors.Join(os.WriteFile(filepath.Join(p.Root, "Pulumi.yaml"), []byte("name: weir\nruntime: go\nbackend: {url: file://"+shared+"}\n"), 0o644),
		os.MkdirAll(states, 0o700), os.WriteFile(filepath.Join(states, "lab.json"), []byte(`{"checkpoint": {"latest": {"resources": [
			{"type": "weir:index:Job", "inputs": {"name": "second", "args": ["--metrics-address=127.0.0.1:9402"]}}]}}}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	config, err := ParseConfig(p, "lab", []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {mode: kraft}
    topics: [{name: clicks}]
    jobs: [{name: second, kind: producer, machine: a, topic: clicks}]
`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := catalog.Inventory(config, p.Root).Jobs[0].MetricsAddress, "127.0.0.1:9402"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
