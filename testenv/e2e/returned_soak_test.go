//go:build soak

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const (
	returnedNet    = "172.30.133"
	returnedConfig = `config:
  weir:cluster:
    ssh: {user: root, privateKeyFile: %q}
    machines: [%s]
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      receipt: false
      allowAnonymous: true
      voters: [k-1]
      config: {log.cleaner.dedupe.buffer.size: 4194304}
`
)

// A broker that was removed while its machine was off registers again at boot, and gets the only replica of a new topic.
func TestUp_KeepsReturnedBrokerUntilDrained_Soak(t *testing.T) {
	c := disksCluster{reassignCluster{project: newTestProject(t), stack: "nodes-back", brokers: []string{returnedNet + ".11:9092"}}, map[string]int{}}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	var last testenv.Machine
	var entries []string
	for n := 1; n <= 2; n++ {
		m, err := testenv.Ensure(t.Context(), testenv.Spec{
			Stack: c.stack, Name: fmt.Sprint("k-", n), Subnet: returnedNet + ".0/24", Address: fmt.Sprintf("%s.1%d", returnedNet, n),
			KeysDir: filepath.Join(c.dir, "keys"), Disposable: true,
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		last, entries = m, append(entries, fmt.Sprintf("{name: %s, address: %s, hostKey: %q}", m.Name, m.Address, m.HostKey))
	}
	c.apply(t, fmt.Sprintf(returnedConfig, last.PrivateKeyFile, strings.Join(entries, ", ")))
	if err := last.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.apply(t, fmt.Sprintf(returnedConfig, last.PrivateKeyFile, entries[0]))
	if err := last.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	admin, onReturned := c.admin(t), sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {1}}}
	eventually(t, "the removed broker registers again", func() bool { return admin.CreateTopic("late", &onReturned, false) == nil })
	c.produce(t, "late", 500)

	wantAll(t, c.run(t, 1, "roll --yes"), "nothing was restarted: k-2 was removed from the stack while unreachable")
	for _, command := range []string{"preview", "up --yes --no-verify"} {
		wantAll(t, c.run(t, 1, command), "broker 1 has replicas of late-0", "drain it with `", "ops drain ", " 1`, or add the machine")
	}
	c.run(t, 0, "drain 1 --yes")
	c.run(t, 0, "up --yes --no-verify")
	if state := on(t, last, "systemctl is-active "+kafkaUnit+" || true"); state != "inactive\n" {
		t.Errorf("the broker on k-2 is %s", state)
	}
	if err := c.admin(t).CreateTopic("later", &onReturned, true); err == nil || !strings.Contains(err.Error(), "no such broker is registered") {
		t.Errorf("assigning a replica to the uninstalled broker: got %v, want it to be unregistered", err)
	}
	wantAll(t, c.run(t, 0, "console consumer late --from-beginning --count 500"), "\n499\n")
}
