package e2e

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// acrossOcean is the round-trip time to machines on another continent.
	acrossOcean = 100 * time.Millisecond
	// acrossWorld is the longest round-trip time at which no command's result may differ.
	acrossWorld = 300 * time.Millisecond
)

// wantOneLogin runs a command that must succeed, and checks that it connects once to each machine. The project must
// be behind a link.
func (p project) wantOneLogin(t *testing.T, args ...string) result {
	t.Helper()
	before := p.link.Connections()
	r := p.mustOps(t, 0, args...)
	logins := p.link.Connections()
	want := map[string]int{}
	for address := range logins {
		logins[address] -= before[address]
		want[address] = 1
	}
	if len(logins) != len(p.machines) || !maps.Equal(logins, want) {
		t.Errorf("ops %s: got the SSH connections %v, want one to each of %d machines",
			strings.Join(args, " "), logins, len(p.machines))
	}
	return r
}

// wantOneLoginForEachCommand runs the commands that leave a healthy cluster unchanged.
func (p project) wantOneLoginForEachCommand(t *testing.T) {
	t.Helper()
	p.wantOneLogin(t, "verify", "--exit-when-healthy")
	p.wantOneLogin(t, "status")
	wantAll(t, p.wantOneLogin(t, "preview").stdout, "no changes")
	wantAll(t, p.wantOneLogin(t, "up", "--yes").stdout, "no changes", "is healthy")
}

// restartOne runs `ops roll` for the machine with the given index, and checks that only its broker has restarted.
func (p project) restartOne(t *testing.T, index int) {
	t.Helper()
	before := p.mainPIDs(t, kafkaUnit)
	p.mustOps(t, 0, "roll", "--yes", "--only", p.machines[index].Name)
	after := p.mainPIDs(t, kafkaUnit)
	var restarted []int
	for i := range after {
		if after[i] != before[i] {
			restarted = append(restarted, i)
		}
	}
	if !slices.Equal(restarted, []int{index}) {
		t.Errorf("got the broker PIDs %q after %q, want a restart only on %s", after, before, p.machines[index].Name)
	}
}

// restartFromAfar restarts one broker while the test writes. Kafka 0.8 has no receipt, so a ledger finds lost records.
func (f articleCluster) restartFromAfar(t *testing.T) {
	records := newLedger(f.createTopic(t, "numbers"), f.existing.brokers, articleClientConfig())
	records.mustWrite(t)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			_ = records.write(300) // a write can fail while its leader moves, and is then not in the ledger
			time.Sleep(100 * time.Millisecond)
		}
	})
	defer writer.Wait()
	defer stop()
	f.atDistance(t, acrossOcean).restartOne(t, 1)
	stop()
	writer.Wait()
	records.check(t)
}

// The rule is that of `ufw limit ssh`, which refuses the sixth connection. It omits ufw's window of 30 seconds, so
// that a slow host cannot hide additional connections.
func testSSH_CommandsStayBelowRateLimit(t *testing.T) {
	const (
		newConnection = "INPUT -p tcp --dport 22 --syn -m recent --name limit"
		record        = newConnection + " --set"
		refuse        = newConnection + " --update --hitcount 6 -j REJECT"
	)
	p := cluster(t).atDistance(t, 0)
	p.mustOps(t, 0, "verify", "--exit-when-healthy")
	for _, m := range p.machines {
		on(t, m, "iptables -A "+record+"; iptables -A "+refuse)
		undo(t, m, "iptables -D "+record+"; iptables -D "+refuse)
	}
	for _, command := range []string{"status", "preview", "up --yes", "status", "status"} {
		p.wantOneLogin(t, strings.Fields(command)...)
	}
	wantAll(t, p.mustOps(t, 10, "status").all(), "unreachable") // shows that the limit was in effect
}

// Two sessions are the documented minimum. The firewall makes the tunnels share the connection with them.
func testSSH_CommandsWorkWithTwoSessions(t *testing.T) {
	const file = "/etc/ssh/sshd_config.d/00-sessions.conf"
	p := cluster(t).atDistance(t, 0)
	for _, m := range p.machines {
		undo(t, m, "rm -f "+file+"; systemctl restart ssh.service")
		on(t, m, "echo MaxSessions 2 >"+file+"; systemctl restart ssh.service; sshd -T | grep -qx 'maxsessions 2'")
	}
	p.wantOneLoginForEachCommand(t)
	p.restartOne(t, 1)
	p.wantReceipt(t)

	// An update holds the machine's lock in one of the sessions.
	const properties = "/etc/weir/kafka/server.properties"
	on(t, p.machines[2], "echo num.io.threads=3 >>"+properties)
	wantAll(t, p.wantOneLogin(t, "up", "--yes").stdout, "is healthy")
	p.wantReceipt(t)
	wantNone(t, on(t, p.machines[2], "cat "+properties), "num.io.threads=3")
}
