package main

import (
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

func TestScaleConfig_IsValid(t *testing.T) {
	machines := slices.Repeat(fakeCluster().machines[:1], 30)
	for i := range machines {
		machines[i].Name, machines[i].Address = machineAt(i)
	}
	_, section, _ := strings.Cut(scaleConfig(machines, 2000), "  weir:cluster:\n")
	cfg, err := parse.Cluster(config.Source{
		Stack: stack, Root: t.TempDir(), Cluster: []byte(section), Exists: func(string) bool { return true },
	})
	if err != nil || len(cfg.Topics) != 2000 {
		t.Errorf("got %d topics and %v, want 2000", len(cfg.Topics), err)
	}
}

func TestCostRows_CheckBothTargets(t *testing.T) {
	status := scaleCommands()[2]
	for _, c := range []struct {
		small, large float64
		met          string
	}{{0.5, 1.5, "yes, yes"}, {0.1, 1.5, "yes, **no**"}, {1, 3, "**no**, yes"}} {
		small := newCostRows(status, size{3, 200}, nil)
		large := newCostRows(status, size{3, 2000}, small)
		small.wall.values, large.wall.values = []float64{c.small}, []float64{c.large}
		var saved savedSection
		saved.put(findings{rows: []*measurement{small.wall, large.wall}})
		if row := saved.findings().rows[1]; row.target() != "≤ 2.00 s, ≤ 10 ×" || row.met() != c.met {
			t.Errorf("%v s and %v s: got target %q and %q, want %q", c.small, c.large, row.target(), row.met(), c.met)
		}
	}
}
