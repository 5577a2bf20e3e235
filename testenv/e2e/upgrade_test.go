package e2e

import (
	"net"
	"testing"
	"time"

	"weir/provision/broker"
	"weir/provision/kafka"
)

// features returns the features that a broker reports.
func (k kraft) features(t *testing.T) broker.Features {
	t.Helper()
	access := broker.Access{Client: "weir-test", Version: loadConfig().Version, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	f, err := access.Features(t.Context(), k.brokers[0])
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// wantFeatureTable checks weir's built-in table of feature levels against a broker's response. The table
// decides whether a downgrade is allowed when no broker is running.
func (k kraft) wantFeatureTable(t *testing.T, version string) {
	t.Helper()
	v, _ := kafka.LookUp(version)
	supported := k.features(t).Supported
	for name, levels := range v.Levels {
		if supported[name].Max != levels.Max {
			t.Errorf("Kafka %s: %s goes up to %d, the table says %d", version, name, supported[name].Max, levels.Max)
		}
	}
	if len(supported) != len(v.Levels) {
		t.Errorf("Kafka %s tells of %d features, the table of %d: %v", version, len(supported), len(v.Levels), supported)
	}
}
