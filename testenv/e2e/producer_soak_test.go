//go:build soak

package e2e

import "testing"

func TestProducer_ExactlyOnceAcrossTwoBrokerKills_Soak(t *testing.T) {
	produceAcrossBrokerKills(t, "weir-2", "weir-3")
}
