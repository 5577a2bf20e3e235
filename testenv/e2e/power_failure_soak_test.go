//go:build soak

package e2e

import (
	"fmt"
	"testing"
)

// All machines lose power and come back in every possible order, one of them with an empty or stale disk.
func TestPowerFailure_NoSilentDataLossInAnyRestartOrder_Soak(t *testing.T) {
	for _, version := range []string{"4.4.0", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			k := newKraft(t, version)
			k.up(t, "--no-verify")
			run := 0
			for _, old := range []bool{false, true} {
				for _, back := range [][]int{{0, 1}, {0}, {1}, {}} {
					c := powerCut{back: back, damaged: 2, old: old}
					ok := t.Run(fmt.Sprintf("old=%t,back=%v", old, back), func(t *testing.T) { c.survive(t, k, run) })
					if run++; !ok {
						return
					}
				}
			}
		})
	}
}
