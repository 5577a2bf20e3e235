//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const tieredBroker = `kafka:
  allowAnonymous: true
  mode: kraft
  version: 4.3.2
  heap: 384m
  jvmOptions: "` + quickJVM + `"
  plugins: [%s]
  config: {%slog.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1, log.retention.check.interval.ms: 1000, log.initial.task.delay.ms: 1000}
`

// Offloaded records stay readable when authentication is enabled and the CA is rotated, and tiered storage can be
// removed only when no topic uses it.
func TestTieredStorage_Lifecycle_Soak(t *testing.T) {
	const records, secure = 3000, "  tls: {}\n  security: {}\n"
	s := newSSHStack(t, "tiered", 1)
	settings := tieredSettings + tieredClassPath + "rlmm.config.remote.log.metadata.topic.replication.factor: 1, "
	following := strings.Replace(settings, "PLAINTEXT", "inter-broker", 1)
	wantReadable := func(t *testing.T) {
		eventuallyWithin(t, 2*time.Minute, "all offloaded records", func() bool {
			r, err := s.ops(t.Context(), "console", "consumer", "events", "--from-beginning", "--to-end", "--stack", s.stack)
			return err == nil && strings.Count(r.stdout, "\n") == records || !pace(t.Context(), time.Second)
		})
	}

	step(t, "offload", func(t *testing.T) {
		s.up(t, 0, fmt.Sprintf(tieredBroker, tieredPlugin, settings))
		s.mustOps(t, 0, "topic", "create", "events", "--yes", "--partitions", "1",
			"--config", "remote.storage.enable=true", "--config", "segment.bytes=1048576", "--config", "local.retention.ms=1000")
		producer := s.command(t.Context(), "console", "producer", "events", "--stack", s.stack)
		producer.Stdin = strings.NewReader(strings.Repeat(strings.Repeat("x", 1000)+"\n", records))
		if out, err := producer.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		eventuallyWithin(t, 3*time.Minute, "the first segment to leave the disk", func() bool {
			return !strings.Contains(on(t, s.machines[0], "ls /var/lib/weir/kafka/events-0"), "00000000000000000000.log\n") || !pace(t.Context(), time.Second)
		})
		wantReadable(t)
	})

	step(t, "refuse the removal", func(t *testing.T) {
		before := s.pids(t, "weir-kafka.service")
		for _, without := range []string{fmt.Sprintf(tieredBroker, "", ""), fmt.Sprintf(tieredBroker, "", settings), fmt.Sprintf(tieredBroker, tieredPlugin, "")} {
			wantAll(t, s.up(t, 1, without), "cannot remove tiered storage", "would be unreadable: events")
			wantAll(t, s.mustOps(t, 1, "preview").all(), "would be unreadable: events")
		}
		if after := s.pids(t, "weir-kafka.service"); after != before {
			t.Errorf("got broker PID %s, want %s", after, before)
		}
	})

	step(t, "enable authentication", func(t *testing.T) {
		wantAll(t, s.up(t, 2, fmt.Sprintf(tieredBroker, tieredPlugin, settings)+secure), "the brokers have no listener PLAINTEXT")
		s.up(t, 10, fmt.Sprintf(tieredBroker, tieredPlugin, following)+secure) // the next run closes the open ports
		wantReadable(t)
	})

	step(t, "rotate the CA", func(t *testing.T) {
		// The key store is named explicitly, and the trust store follows from the listener.
		const keystore = "rlmm.config.remote.log.metadata.common.client.ssl.keystore.location: /etc/weir/kafka/broker-current.pem, "
		s.up(t, 0, fmt.Sprintf(tieredBroker, tieredPlugin, following+keystore)+secure)
		for _, flag := range []string{"--rotate-ca", "--reissue", "--drop-old-ca"} {
			s.mustOps(t, 0, "certificate", flag, "--yes")
			wantReadable(t)
		}
	})

	step(t, "remove", func(t *testing.T) {
		s.mustOps(t, 0, "config", "set", "topic", "events", "remote.log.copy.disable=true", "local.retention.ms=-2", "local.retention.bytes=-2", "--yes")
		s.mustOps(t, 0, "config", "set", "topic", "events", "remote.storage.enable=false", "remote.log.delete.on.disable=true", "--yes")
		s.up(t, 0, fmt.Sprintf(tieredBroker, "", "")+secure)
		s.mustOps(t, 0, "verify", "--only", "topics")
	})
}
