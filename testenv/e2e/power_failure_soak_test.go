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

// The broker with the stale disk is the preferred leader, and its machine's controller has all the metadata.
func TestPowerFailure_StaleDiskWithDedicatedControllers_Soak(t *testing.T) {
	k := newKraft(t, "4.4.0, controllers: {kraft-1: 3001, kraft-2: 3002, kraft-3: 3003}")
	k.up(t, "--no-verify")
	for run, back := range [][]int{{}, {0, 1}} {
		c := powerCut{back: back, damaged: 2, old: true, dedicated: true}
		if !t.Run(fmt.Sprint("back=", back), func(t *testing.T) { c.survive(t, k, run) }) {
			return
		}
	}
	k.mustOps(t, 0, "roll", "--stack", kraftStack, "--yes")
}
