package e2e

import (
	"net"
	"slices"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// A cluster is upgraded from Kafka 3.9.2 to 4.4.0 under load. The first run is killed after its first restart. Once the
// upgrade is finalized, a downgrade is refused.
func testUpgrade_ResumesAfterKill(t *testing.T) {
	c := sharedProcedureCluster(t, kafka3Layout)
	c.wantSettled(t)
	k := c.nodes()
	k.wantFeatureTable(t, "3.9.2")
	l := startLoad(t, "upgraded", k.brokers)
	c.declareLayout(t, tlsLayout)
	c.killAfterFirstRestart(t, "up", "--yes", "--no-verify")
	wantAll(t, c.mustOps(t, 0, "up", "--yes", "--no-verify").all(), "metadata.version 21 of 33",
		"downgrade by setting kafka.version to 3.9.2, 4.0.2, 4.1.2, 4.2.2 or 4.3.2.", "bin/ops up --stack "+procedureStack+" --yes-finalize")
	k.wantFeatureTable(t, "4.4.0")
	wantAll(t, c.mustOps(t, 0, "status").all(), "metadata.version 21 of 33")

	before := k.mainPIDs(t, kafkaUnit)
	k.wantFinalized(t, c.mustOps(t, 0, "up", "--yes-finalize", "--no-verify"))
	c.declareLayout(t, kafka3Layout)
	wantAll(t, c.mustOps(t, 1, "up", "--yes").all(), "metadata.version: level 33 is finalized, but Kafka 3.9.2 supports at most 21")
	if after := k.mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
		t.Errorf("after finalizing and the refusals: got PIDs %v, want %v", after, before)
	}
	l.finish(t)
	c.declareLayout(t, tlsLayout)
	c.wantSettled(t)
}

// features returns the features that a broker reports.
func (k kraft) features(t *testing.T) adminapi.Features {
	t.Helper()
	access := adminapi.Access{Client: "weir-test", Version: loadConfig().Version, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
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
			t.Errorf("Kafka %s, feature %s: got maximum level %d, want %d", version, name, supported[name].Max, levels.Max)
		}
	}
	if len(supported) != len(v.Levels) {
		t.Errorf("Kafka %s: got %d features, want %d: %v", version, len(supported), len(v.Levels), supported)
	}
}

// wantFinalized checks that a run finalized all feature levels and that nothing is left to do.
func (k kraft) wantFinalized(t *testing.T, r result) {
	t.Helper()
	wantNone(t, r.stderr, "older feature levels")
	eventually(t, "the first broker reports every feature at its highest level", func() bool {
		f := k.features(t)
		for name, levels := range f.Supported {
			if f.Finalised[name] != levels.Max {
				t.Logf("%s is %d, want %d", name, f.Finalised[name], levels.Max)
				return false
			}
		}
		return true
	})
	wantAll(t, k.mustOps(t, 0, "up", "--no-verify").stdout, ": no changes")
	k.mustOps(t, 0, "drift")
}
