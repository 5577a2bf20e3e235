//go:build soak

package e2e

import (
	"strings"
	"testing"

	"weir/testenv"
)

// legacyFormatScript gives a broker the bootstrap metadata that earlier versions of weir wrote, which has the
// software's default feature levels instead of the cluster's finalized ones.
const legacyFormatScript = `set -e
cd /
data=/var/lib/weir/kafka file=bootstrap.checkpoint
own=$(mktemp -d)
{ cat /etc/weir/kafka/server.properties; printf '\nlog.dirs=%s\n' "$own"; } >/tmp/as-before.properties
/opt/weir/kafka/current/bin/kafka-storage.sh format --no-initial-controllers --config /tmp/as-before.properties --cluster-id="$(sed -n 's/^cluster.id=//p' "$data/meta.properties")"
chown --reference="$data/$file" "$own/$file"
mv "$own/$file" "$data/$file"
grep -c share.version "$data/$file"
`

// withFourth declares a cluster of the given version with a fourth broker.
func (k kraft) withFourth(t *testing.T, config, version string) {
	t.Helper()
	config = strings.NewReplacer("VERSION", version, "RELEASE", version, "SETTINGS", "",
		"    containers:", "      - {name: kraft-4, address: 172.30.98.14, container: true}\n    containers:").Replace(config)
	if err := k.write(kraftStack, config); err != nil {
		t.Fatal(err)
	}
}

// A broker joins after an upgrade that has not been finalized. It can still be downgraded along with the
// others.
func TestDowngrade_IncludesBrokerAddedDuringUpgrade_Soak(t *testing.T) {
	k := newKraft(t, "3.9.2")
	k.up(t, "--no-verify")
	l := startLoad(t, "meanwhile", k.brokers)
	step(t, "rolling restart of Kafka 3", func(t *testing.T) {
		leader := k.leader(t, kraftStack)
		k.mustOps(t, 0, "roll", "--stack", kraftStack, "--yes")
		if order := k.startOrder(t); order[2] != leader {
			t.Errorf("the brokers were restarted in the order %v, want the controllers' leader, %s, last", order, leader)
		}
	})
	k.withFourth(t, kraftConfig, "4.3.2")
	k.up(t, "--yes", "--no-verify")
	joined := testenv.Machine{Stack: kraftStack, Name: "kraft-4"}
	if n := strings.TrimSpace(on(t, joined, "grep -c share.version /var/lib/weir/kafka/bootstrap.checkpoint || true")); n != "0" {
		t.Error("the broker that joined was formatted with levels that are not in force")
	}
	on(t, joined, legacyFormatScript)
	k.withFourth(t, kraftConfig, "3.9.2")
	k.up(t, "--yes", "--no-verify")
	k.wantFeatureTable(t, "3.9.2")
	l.finish(t)
}
