//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// heartbeatSections declares a source connector that needs no database. Its own admin client is not needed, because the
// topic is declared, so it gets a closed port.
const heartbeatSections = `topics:
  - {name: heartbeats, partitions: 1}
connect:
  heap: 256m
  jvmOptions: "` + quickJVM + `"
  connectors:
    - name: beat
      class: org.apache.kafka.connect.mirror.MirrorHeartbeatConnector
      config: {source.cluster.alias: a, target.cluster.alias: b, target.cluster.bootstrap.servers: "127.0.0.1:41099", admin.timeout.ms: 500, admin.reconnect.backoff.max.ms: 60000, target.cluster.metadata.recovery.strategy: none}
      secrets: {api.token: token}
      write: [heartbeats]
`

// workerPair is a cluster with a broker and a worker on its first machine, and only a worker on its second.
type workerPair struct {
	sshStack
	sections string
}

const workerUnit = "weir-connect.service"

// Each of these changes of the workers takes no manual step.
func TestConnect_WorkerChanges_Soak(t *testing.T) {
	p := &workerPair{sshStack: newSSHStack(t, "connect-pair", 1, 2)}
	if err := os.CopyFS(filepath.Join(p.dir, "locks"), os.DirFS("testdata/connect/locks")); err != nil {
		t.Fatal(err)
	}
	broker := fmt.Sprintf(securedBroker, p.machines[0].Name)
	p.sections = strings.Replace(broker, "security: {}", "allowAnonymous: true", 1) + heartbeatSections
	p.declare(t, p.sections)
	p.setSecret(t, "connect.token", "first")
	const disabled = "  config: {exactly.once.source.support: disabled}\n"
	wantAll(t, p.up(t, 0, p.sections+disabled), "1 of 1 connector running")
	t.Run("exactly once", func(t *testing.T) {
		wantAll(t, p.up(t, 0, p.sections), "exactly.once.source.support to preparing", "1 of 1 connector running")
		for _, m := range p.machines {
			wantAll(t, on(t, m, "grep ^exactly /etc/weir/connect/worker.properties; journalctl -o cat -u weir-connect | grep -c 'Kafka Connect started'"), "=enabled\n3\n")
		}
	})
	t.Run("lost state", p.survivesLostState)
	step(t, "missed plugin", p.fencesMissedPlugin)
	t.Run("missed secret", p.fencesMissedSecret)
	t.Run("authentication", p.switchesAuthentication)
}

// survivesLostState also installs the fence next to a running worker, as an upgrade of weir does.
func (p *workerPair) survivesLostState(t *testing.T) {
	before := p.pids(t, workerUnit)
	on(t, p.machines[1], "rm -r /etc/systemd/system/weir-connect.service.d /etc/weir/connect/rest-ca.pem; systemctl daemon-reload")
	p.mustOps(t, 0, "down", "--yes", "--forget")
	p.up(t, 0, p.sections)
	if after := p.pids(t, workerUnit); after != before {
		t.Errorf("got worker PIDs %q, want %q", after, before)
	}
	wantAll(t, p.mustOps(t, 0, "drift").stdout, "no drift")
}

// wantFenced waits until the second worker has refused to start.
func (p *workerPair) wantFenced(t *testing.T, reason string) {
	t.Helper()
	eventuallyWithin(t, 90*time.Second, "the fence to report "+reason, func() bool {
		out, _ := p.machines[1].Exec(t.Context(), "sh", "-c", "systemctl show --property=ActiveState,MainPID weir-connect; journalctl -o cat -u weir-connect -n 10")
		return strings.Contains(out, reason) && strings.Contains(out, "ActiveState=inactive\n") && strings.Contains(out, "MainPID=0\n") || !pace(t.Context(), time.Second)
	})
}

func (p *workerPair) fencesMissedPlugin(t *testing.T) {
	away := p.machines[1]
	eventuallyWithin(t, 90*time.Second, "the record of the worker's plugins", func() bool {
		return strings.Contains(on(t, away, "cat /var/lib/weir/tmp/connect/loaded-plugins 2>/dev/null || true"), "MirrorHeartbeatConnector") || !pace(t.Context(), time.Second)
	})
	if err := away.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.sections += "  plugins: [{name: postgres, maven: [\"io.debezium:debezium-connector-postgres:" + debezium + "\"]}]\n"
	p.setSecret(t, "connect.token", "second")
	wantAll(t, p.up(t, 10, p.sections), "1 of 2 workers healthy, 1 of 1 connector running")
	if err := away.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.wantFenced(t, "has other plugins")
	wantAll(t, p.up(t, 0, p.sections), "2 of 2 workers", "1 of 1 connector running")
}

// fencesMissedSecret removes the admission, as a reboot does.
func (p *workerPair) fencesMissedSecret(t *testing.T) {
	const start = "systemctl start weir-connect; "
	const stop = "systemctl stop weir-connect; systemctl start weir-connect-supervisor; rm -f /run/weir-connect.admitted; "
	wantAll(t, on(t, p.machines[1], stop+start+"systemctl is-active weir-connect; ls /run/weir-connect.admitted"), "active\n/run/")
	on(t, p.machines[1], stop+"rm /etc/weir/connectors/beat.*; "+start)
	p.wantFenced(t, ".properties is missing")
	wantAll(t, p.up(t, 0, p.sections), "2 of 2 workers", "1 of 1 connector running")
}

// switchesAuthentication passes no flag, although the second worker is connected to the TLS port.
func (p *workerPair) switchesAuthentication(t *testing.T) {
	secured := strings.Replace(p.sections, "  tls: {}\n", "  tls: {}\n  security: {}\n", 1)
	p.up(t, 10, secured)
	wantAll(t, on(t, p.machines[0], "ss -Htn state established '( sport = :9094 )'"), p.machines[1].Address)
	wantNone(t, p.up(t, 0, secured), "may be using a client certificate")
	wantAll(t, on(t, p.machines[0], "cat /etc/weir/kafka/server.properties"), "\nssl.client.auth=required\n")

	since := strings.TrimSpace(on(t, p.machines[0], "date +%s"))
	wantAll(t, p.up(t, 0, p.sections), "2 of 2 workers", "1 of 1 connector running")
	for _, m := range p.machines {
		wantNone(t, on(t, m, "journalctl -o cat -u weir-connect --since @"+since+" | grep -a 'Auth[a-z]*Exception' | head -n 5"), "Exception")
	}
}
