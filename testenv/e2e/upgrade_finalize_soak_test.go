//go:build soak

package e2e

import (
	"strings"
	"testing"
)

// A broker is removed in the same run that upgrades Kafka. Its stale registration does not support the new
// feature levels, but must not stop the next run from finalizing the upgrade.
func TestUpgrade_FinalizesAfterBrokerRemoval_Soak(t *testing.T) {
	k := newKraft(t, "4.3.2")
	empty, _, _ := strings.Cut(kraftConfig, "    topics:") // omit topics so that the fourth broker holds no replicas
	k.withFourth(t, empty, "4.3.2")
	k.up(t, "--no-verify")
	if err := k.write(kraftStack, strings.NewReplacer("VERSION", "4.4.0", "RELEASE", "4.4.0", "SETTINGS", "").Replace(empty)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes-finalize", "--no-verify").stderr, "metadata.version 30 of 33", "an upgrade is never finalized in the run that installs it")
	k.wantFinalized(t, k.mustOps(t, 0, "up", "--stack", kraftStack, "--yes-finalize", "--no-verify"))
}
