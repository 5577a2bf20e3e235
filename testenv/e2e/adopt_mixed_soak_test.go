//go:build soak

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/testenv"
)

// newMixedNodes starts an unmanaged cluster of the newest Kafka version. The first broker is not a controller, and
// has two log directories and its own settings. The others run in combined mode. All have a plaintext external
// listener, which they advertise at the ports of a load balancer.
func newMixedNodes(t *testing.T, gateway string, firstPort int, numbers ...int) existingCluster {
	t.Helper()
	lock, err := kafka.Release(kafka.Newest)
	if err != nil {
		t.Fatal(err)
	}
	return newExistingKRaft(t, packRelease(t, lock), numbers, len(numbers), func(i int, m testenv.Machine, at func(i int) string) []string {
		var voters []string
		for i := 1; i < len(numbers); i++ {
			voters = append(voters, fmt.Sprintf("%d@%s:9093", i+1, at(i)))
		}
		own := "process.roles=broker,controller\nlisteners=PLAINTEXT://:9092,EXTERNAL://:9192,CONTROLLER://:9093\nlog.dirs=" + famsHome + "/kafka-logs\n"
		if i == 0 {
			own = "process.roles=broker\nlisteners=PLAINTEXT://:9092,EXTERNAL://:9192\nlog.dirs=" + famsHome + "/disk1," + famsHome + "/disk2\nnum.io.threads=4\n"
		}
		return []string{own + fmt.Sprintf("node.id=%d\ncontroller.quorum.voters=%s\nadvertised.listeners=PLAINTEXT://%s:9092,EXTERNAL://%s:%d\n",
			i+1, strings.Join(voters, ","), m.Address, gateway, firstPort+i)}
	})
}

func TestAdopt_MixedRoles_Soak(t *testing.T) {
	machines := bareMachines(t, 21, 22, 23, 24) // the load balancer listens on their network
	gateway := bareAddress(t, 1)
	firstPort, balancer := listenOnConsecutivePorts(t, gateway, 2*len(machines)) // the second half is for a new address
	for i, l := range balancer {
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go relayTo(conn, fmt.Sprint(machines[i%len(machines)].Address, ":", externalPort))
			}
		}()
	}
	h := newMixedNodes(t, gateway, firstPort, 21, 22, 23, 24)
	odd := h.machines[0]
	h.seedTopic(t, "kept", keptMessages)
	l := startLoad(t, "meanwhile", h.brokers)
	p, flags := newTestProject(t), h.flags(t) // the flags name a file that all steps need

	step(t, "adopt", func(t *testing.T) {
		r := p.mustOps(t, 0, slices.Concat([]string{"adopt", adoptStack, "--yes"}, flags)...)
		t.Logf("ops adopt:\n%s", r.stdout)
		wantAll(t, r.stdout, "4 brokers, KRaft in combined mode (controllers on 3 of the brokers)", "The settings that differ on "+odd.Name, "is healthy")
		wantAll(t, on(t, odd, "cat /etc/weir/kafka/server.properties"), "process.roles=broker\n", "log.dirs="+famsHome+"/disk1,"+famsHome+"/disk2\n", "num.io.threads=4\n")
		wantAll(t, on(t, h.machines[1], "cat /etc/weir/kafka/server.properties"), "process.roles=broker,controller\n", "log.dirs="+famsHome+"/kafka-logs\n")
		wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--no-verify").stdout, "no changes, checked in")
	})
	// wantExternal checks that the brokers advertise the load balancer's ports from first on, and that clients can use them.
	wantExternal := func(t *testing.T, first int) {
		t.Helper()
		for i, m := range h.machines {
			wantAll(t, on(t, m, "cat /etc/weir/kafka/server.properties"), fmt.Sprintf("EXTERNAL://%s:%d", gateway, first+i))
		}
		wantAll(t, p.mustOps(t, 0, "verify", "--stack", adoptStack, "--only", "listeners").stdout, "4 external addresses verified")
		existingCluster{brokers: []string{fmt.Sprint(gateway, ":", first)}}.wantMessages(t, "kept", keptMessages)
	}
	step(t, "external listener is kept", func(t *testing.T) { wantExternal(t, firstPort) })
	step(t, "log levels", func(t *testing.T) { wantLogLevelsApplied(t, h.adoptedBy(p), "2") })
	step(t, "new disk and heap on one broker", func(t *testing.T) {
		p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) {
			override := k["overrides"].([]any)[0].(map[string]any)
			override["heap"], override["dataDirs"] = "300m", append(override["dataDirs"].([]any), "/srv/disk3")
		})
		wantOnlyRestarted(t, h.adoptedBy(p), odd.Name)
		wantAll(t, on(t, odd, "cat /srv/disk3/meta.properties; ps -C java -o args="), "cluster.id="+kraftID, "-Xmx300m")
		p.mustOps(t, 0, "drift", "--stack", adoptStack) // the restarted broker has the log levels of its file
	})
	step(t, "new external address", func(t *testing.T) {
		p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) {
			k["externalListeners"].([]any)[0].(map[string]any)["advertised"] = fmt.Sprintf("%s:{%d+id}", gateway, firstPort+len(machines)-1)
		})
		p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes", "--no-verify")
		wantExternal(t, firstPort+len(machines))
	})
	step(t, "external listener is removed", func(t *testing.T) {
		p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) { delete(k, "externalListeners") })
		before := h.adoptedBy(p).kafkaPIDs(t)
		p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes", "--no-verify")
		for i, pids := range h.adoptedBy(p).kafkaPIDs(t) {
			if pids == before[i] {
				t.Errorf("%s: got the same PIDs, want a restart", h.machines[i].Name)
			}
			wantNone(t, on(t, h.machines[i], "cat /etc/weir/kafka/server.properties; ls /etc/weir/kafka"), "EXTERNAL", "listeners.json")
		}
		p.forStack(adoptStack).wantReceipt(t)
		l.logPause(t)
	})
	step(t, "removing a disk with the only replica is refused", func(t *testing.T) {
		p.mustOps(t, 0, "topic", "create", "single", "--partitions", "12", "--replication-factor", "1", "--yes", "--stack", adoptStack)
		produceNumbered(t, h.brokers, "single", 1000)
		p.forStack(adoptStack).editCluster(t, func(_, k map[string]any) {
			k["overrides"].([]any)[0].(map[string]any)["dataDirs"] = []any{famsHome + "/disk1"}
		})
		before := h.adoptedBy(p).kafkaPIDs(t)
		wantAll(t, p.mustOps(t, 1, "up", "--stack", adoptStack, "--yes", "--no-verify").all(), odd.Name, "single-")
		if after := h.adoptedBy(p).kafkaPIDs(t); !slices.Equal(after, before) {
			t.Errorf("got PIDs %q, want %q", after, before)
		}
	})
	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)
}
