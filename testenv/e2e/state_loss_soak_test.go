//go:build soak

package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/kafka/access"
	"weir/testenv"
)

const lostStack = "e2e-lost"

// lostStateCluster is a secured cluster on SSH machines, together with the project that manages it.
type lostStateCluster struct {
	project
	machines []testenv.Machine
}

func newLostStateCluster(t *testing.T, numbers ...int) lostStateCluster {
	t.Helper()
	l := lostStateCluster{project: newTestProject(t)}
	var machines strings.Builder
	for _, n := range numbers {
		m := tempMachine(t, n)
		l.machines = append(l.machines, m)
		fmt.Fprintf(&machines, "      - {name: %s, address: %s, hostKey: %s}\n", m.Name, m.Address, m.HostKey)
	}
	err := l.write(lostStack, `config:
  weir:cluster:
    machines:
`+machines.String()+`    ssh: {user: root, privateKeyFile: `+l.machines[0].PrivateKeyFile+`}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}, config: {broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"}
    users:
      shop: {acls: [{allow: [All], topics: ["*"]}]}
`)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// loseState deletes all local state, leaving only the machines and the stack file as it would be committed to
// Git.
func (l lostStateCluster) loseState(t *testing.T) {
	t.Helper()
	file := filepath.Join(l.dir, "Pulumi."+lostStack+".yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, regexp.MustCompile(`(?m)^encryptionsalt:.*\n`).ReplaceAll(text, nil), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(l.dir, ".weir")); err != nil {
		t.Fatal(err)
	}
	if err := noEngineLogs(l.dir); err != nil {
		t.Fatal(err)
	}
}

func (l lostStateCluster) each(t *testing.T, script string) (all []string) {
	t.Helper()
	for _, m := range l.machines {
		all = append(all, on(t, m, script))
	}
	return all
}

func (l lostStateCluster) at(port int) (all []string) {
	for _, m := range l.machines {
		all = append(all, fmt.Sprintf("%s:%d", m.Address, port))
	}
	return all
}

// watchPlaintextPorts fails the test if a plaintext port opens at any time before the test ends.
func (l lostStateCluster) watchPlaintextPorts(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var done sync.WaitGroup
	for _, address := range slices.Concat(l.at(9092), l.at(9093)) {
		done.Go(func() {
			for ctx.Err() == nil {
				if conn, err := net.Dial("tcp", address); err == nil {
					_ = conn.Close()
					t.Errorf("got a connection to %s, want the port closed", address)
					return
				}
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
	t.Cleanup(func() { stop(); done.Wait() })
}

// A secured cluster can be managed again after its stack state is lost, and existing client passwords keep
// working.
func TestSecuredCluster_SurvivesStateLoss_Soak(t *testing.T) {
	for _, numbers := range [][]int{{41}, {41, 42, 43}} {
		t.Run(fmt.Sprintf("%d machines", len(numbers)), func(t *testing.T) {
			l := newLostStateCluster(t, numbers...)
			l.mustOps(t, 0, "up", "--stack", lostStack, "--yes", "--no-verify")
			l.watchPlaintextPorts(t)
			login := l.forStack(lostStack).login(t, "shop")
			config := loadConfig()
			if err := login.Apply(config); err != nil {
				t.Fatal(err)
			}
			load := startLoadAs(t, "sold", l.at(9096), config)
			up := func() string {
				t.Helper()
				l.mustOps(t, 0, "preview", "--stack", lostStack)
				output := l.mustOps(t, 0, "up", "--stack", lostStack, "--yes").all()
				if err := authenticateAll(t.Context(), login, l.at(9096)); err != nil {
					t.Errorf("a client is refused with the password that it has: %v", err)
				}
				return output
			}

			const runs = "systemctl show --property=InvocationID weir-kafka.service"
			before := l.each(t, runs)
			l.loseState(t)
			up()
			if now := l.each(t, runs); !slices.Equal(now, before) {
				t.Errorf("brokers restarted, and their machines have all that is needed: got %v, want %v", now, before)
			}

			l.loseState(t)
			l.each(t, "rm /etc/weir/kafka/authority-*.key") // earlier versions did not store the CA key on the machines
			wantAll(t, l.mustOps(t, 0, "up", "--stack", lostStack, "--yes").all(), "shop --revoke-old="+access.SCRAM256)
			l.mustOps(t, 0, "user", "password", "shop", "--revoke-old="+access.SCRAM256, "--yes", "--stack", lostStack)
			up()
			load.finish(t)

			l.loseState(t)
			l.each(t, "rm /etc/weir/kafka/authority-*.key; systemctl stop weir-kafka.service")
			wantAll(t, l.mustOps(t, 0, "up", "--stack", lostStack, "--yes").all(), "shop --revoke-old="+access.SCRAM256)
			l.mustOps(t, 0, "user", "password", "shop", "--revoke-old="+access.SCRAM256, "--yes", "--stack", lostStack)
			up()
			wantAll(t, l.mustOps(t, 0, "up", "--stack", lostStack, "--yes").stdout, "no changes, checked in")
		})
	}
}
