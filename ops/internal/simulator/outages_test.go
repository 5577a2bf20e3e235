package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/simulator/model"
)

// TestOutages applies each edit during each partial outage of a KRaft cluster. Random scenarios rarely stop several nodes.
func TestOutages(t *testing.T) {
	found := newFindings(t)
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		if clusters[name].metadata != inKRaft { // see withoutStops
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			start := []string{fmt.Sprint(name, ":", *firstSeed)}
			for _, outage := range clusters[name].outages() {
				for _, edit := range append(slices.Sorted(maps.Keys(edits)), "") {
					if rest := edit + outage + " repair"; sampled(start, rest) && !found.enough() {
						s, err := play(t, slices.Concat(start, strings.Fields(rest)))
						found.add(t, s, err)
					}
				}
			}
		})
	}
}

// outages stops each number of brokers and of dedicated controllers, and optionally wipes the last machine of either kind.
func (f stackFile) outages() (all []string) {
	for brokers := range len(f.brokers) + 1 {
		for controllers := range len(f.controllers) + 1 {
			stops := ""
			for _, n := range slices.Concat(f.brokers[:brokers], f.controllers[:controllers]) {
				stops += " stop:" + model.Name(n)
			}
			all = append(all, stops)
			for _, group := range [][]int{f.brokers, f.controllers} {
				if len(group) > 0 {
					all = append(all, stops+" wipe:"+model.Name(slices.Max(group)))
				}
			}
		}
	}
	return all
}
