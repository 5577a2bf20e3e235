//go:build soak

package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/stacktest"
)

// Every server setting in the stack file is changed and then reverted. Rolling restarts take most of the time,
// so all settings that one restart can apply are changed together.
func TestSettings_ChangedAndRevertedWithoutLoss_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "all-keys", brokers)
	changes := changedAs(config.Rolls)
	maps.Copy(changes, changedAs(config.Live))
	delete(changes, "Kafka.dataDir")          // covered by the test for losing the only replica
	delete(changes, "Kafka.dataDirs")         // covered by the test for data on a removed disk
	delete(changes, "Kafka.startWaitSeconds") // invalid together with plain
	changes["Kafka.beforeRestart"], changes["Kafka.afterRestart"], changes["Kafka.minHealthySeconds"] = "echo before", "echo after", "2"
	changes["Kafka.overrides"] = "[{machines: [weir-2], heap: 420m, config: {queued.max.requests: 300}}]"
	for _, config := range []string{stacktest.Change(t, stackConfig, changes), stackConfig} {
		before := serverPIDs(t)
		if err := p.write(stackName, config); err != nil {
			t.Fatal(err)
		}
		p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
		for i, pids := range serverPIDs(t) {
			for j, pid := range pids {
				if pid == before[i][j] {
					t.Errorf("server %d of weir-%d: got the same PID %s, want a restart", i, j+1, pid)
				}
			}
		}
	}
	want := serverPIDs(t)
	p.setFile(t, stacktest.Change(t, stackConfig, map[string]string{"Kafka.startWaitSeconds": "600"}))
	p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
	wantAll(t, inside(t, "weir-1", "systemctl", "show", "--property=ExecStart", "weir-kafka.service"), "wait=600")
	if got := serverPIDs(t); got != want {
		t.Errorf("after changing startWaitSeconds: got the PIDs %v, want %v", got, want)
	}
	l.finish(t)
}

// Settings that a rolling restart cannot apply are changed with all servers stopped, as the error messages
// advise. No acknowledged record may be lost.
func TestSettings_ChangedWithClusterStopped_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	t.Cleanup(func() {
		if t.Failed() { // stop everything so that the cleanup restarts the servers together
			stopAll(t)
		}
	})
	l := startLoad(t, "stopped", brokers)
	time.Sleep(5 * time.Second) // produce some messages
	l.finish(t)
	together := changedAs(config.Refused)
	maps.DeleteFunc(together, func(key, _ string) bool { return !strings.Contains(catalog.Changes()[key].Note, "stop the brokers") })
	if len(together) == 0 {
		t.Fatal("there is no such key")
	}
	for _, config := range []string{stacktest.Change(t, stackConfig, together), stackConfig} {
		if err := p.write(stackName, config); err != nil {
			t.Fatal(err)
		}
		for _, unit := range []string{"weir-kafka.service", "weir-zookeeper.service"} {
			p.mustOps(t, 0, "exec", "--stack", stackName, "--root", "--timeout", "5m", "--", "systemctl", "stop", unit)
		}
		p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
		p.mustOps(t, 0, "status", "--stack", stackName)
	}
	found, disordered, err := l.read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for seq := range l.acked {
		if found[seq] != 1 {
			t.Fatalf("message %d is there %d times", seq, found[seq])
		}
	}
	if disordered > 0 || len(l.acked) == 0 {
		t.Errorf("of %d messages %d are out of order", len(l.acked), disordered)
	}
}

func TestUp_RejectsInvalidJVMOptionBeforeRestart_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	l := startLoad(t, "one-falls", brokers)
	if err := p.write(stackName, stacktest.Change(t, stackConfig, map[string]string{"Kafka.jvmOptions": "-XX:+NoSuchOption"})); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	r := p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify")
	wantAll(t, r.all(), "no services were changed", "NoSuchOption")
	if took := time.Since(began); took > 3*time.Minute {
		t.Errorf("up ended after %s: that is no better than waiting", took)
	}
	l.finish(t)
}

func TestSettings_DeadAdvertisedAddress_Soak(t *testing.T) {
	p := cluster(t)
	ops := func(code int, line string) string {
		t.Helper()
		return p.mustOps(t, code, append(strings.Fields(line), "--stack", stackName)...).all()
	}
	host, _, _ := strings.Cut(brokers[2], ":")
	dead := "PLAINTEXT://" + host + ":9099"
	wantAll(t, ops(1, "config set broker 2 --yes advertised.listeners="+dead), "newly advertised address", "were restored")
	ops(0, "verify --exit-when-healthy --interval 1s --timeout 3m")

	for _, afterController := range []int{1, 0} { // the controller cannot even send itself the new metadata
		for _, fix := range []string{"up --no-verify", "config set broker ID --unset advertised.listeners"} {
			_, controller, err := admin(t).DescribeCluster()
			check(t, err)
			id := (int(controller) + afterController) % len(brokers)
			advertiseDeadPort(t, id)
			wantAll(t, ops(10, "doctor"), "the dynamic setting advertised.listeners overrides server.properties", "--unset advertised.listeners")
			ops(0, strings.Replace(fix, "ID", fmt.Sprint(id), 1)+" --yes")
			ops(0, "verify --exit-when-healthy --interval 1s --timeout 3m")
		}
	}
}

// advertiseDeadPort returns once another broker has the new address. An admin client would ask the controller, which may be unreachable.
func advertiseDeadPort(t *testing.T, id int) {
	t.Helper()
	dead := strings.Replace(brokers[id], ":9092", ":9099", 1)
	on(t, machine("weir-1"), fmt.Sprintf("/opt/weir/kafka/current/bin/kafka-configs.sh --bootstrap-server %s --alter --broker %d --add-config advertised.listeners=PLAINTEXT://%s", brokers[id], id, dead))
	other := sarama.NewBroker(brokers[(id+1)%len(brokers)])
	check(t, other.Open(loadConfig()))
	defer other.Close()
	eventually(t, "the address is advertised", func() bool {
		m, err := other.GetMetadata(&sarama.MetadataRequest{Version: 1})
		return err == nil && slices.ContainsFunc(m.Brokers, func(b *sarama.Broker) bool { return b.Addr() == dead })
	})
}

// stopAll stops all brokers and then ZooKeeper.
func stopAll(t *testing.T) {
	t.Helper()
	for _, unit := range []string{"weir-kafka.service", "weir-zookeeper.service"} {
		for _, name := range []string{"weir-1", "weir-2", "weir-3"} {
			if out, err := machine(name).Exec(context.WithoutCancel(t.Context()), "systemctl", "stop", unit); err != nil {
				t.Errorf("on %s: %v\n%s", name, err, out)
			}
		}
	}
}
