//go:build soak

package e2e

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/zookeeper"
)

// untuned declares one small server of each kind, whose options name no class archive.
const untuned = `zookeeper: {heap: 128m, jvmOptions: "` + quickJVM + `"}
kafka:
  heap: 384m
  jvmOptions: "` + quickJVM + `"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
`

func TestTuning_ReachesReleasedClusterAtItsRestart_Soak(t *testing.T) {
	s := newSSHStack(t, "tuning", 1)
	s.usePrograms(t, releasedPrograms(t))
	s.up(t, 0, untuned)
	brokers := s.mainPIDs(t, kafka.Unit)

	s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
	s.declare(t, untuned+anonymousLine)
	drift, err := s.ops(t.Context(), "drift") // the release's ZooKeeper may differ in other ways
	if err != nil || strings.Contains(drift.all(), "server.properties") || strings.Contains(drift.all(), kafka.Unit) {
		t.Errorf("got %v, and drift of the broker:\n%s", err, drift.all())
	}
	s.mustOps(t, 0, "up", "--yes", "--no-verify")
	s.mustOps(t, 0, "drift")
	if got := s.mainPIDs(t, kafka.Unit); !slices.Equal(got, brokers) {
		t.Errorf("got the broker PIDs %q, want %q", got, brokers)
	}

	m := s.machines[0]
	on(t, m, "flock --timeout 300 /var/cache/weir true") // the archive is built in the background
	s.mustOps(t, 0, "roll", "--zookeeper", "--yes")
	for _, unit := range []string{kafka.Unit, zookeeper.Unit} {
		maps := `runuser -u "$(systemctl show -p User --value ` + unit + `)" -- ` +
			`grep -m1 /var/cache/weir/ "/proc/$(systemctl show -p MainPID --value ` + unit + `)/maps"`
		wantAll(t, on(t, m, maps), "kafka-"+kafka.DefaultVersion+".jsa")
	}
	wantAll(t, on(t, m, "journalctl --unit "+kafka.Unit+" --output cat"), "replica.fetch.backoff.ms = 50\n")
	wantAll(t, s.mustOps(t, 0, "preview").all(), "no changes")
}

func TestFirstInstallation_ExplainsFailedStart_Soak(t *testing.T) {
	for name, sections := range map[string]string{"zookeeper": untuned, "kraft": expiringBroker} {
		t.Run(name, func(t *testing.T) {
			s := newSSHStack(t, "first-"+name, 1)
			good := sections + anonymousLine
			bad := strings.Replace(good, "\n  jvmOptions: \"", "\n  jvmOptions: \"-XX:+NoSuchOption ", 1)
			wantAll(t, s.up(t, 1, bad), "the configuration prevents the first start", "NoSuchOption")
			s.up(t, 0, good)
			s.mustOps(t, 0, "verify")
			wantAll(t, s.mustOps(t, 0, "preview").all(), "no changes")
		})
	}
}
