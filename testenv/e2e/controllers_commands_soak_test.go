//go:build soak

package e2e

import (
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

// Changing broker configs, reassigning partitions and describing groups must also work when no broker is a
// controller.
func (a dedicatedCluster) testAdminCommands(t *testing.T) {
	ops := func(args ...string) string {
		t.Helper()
		return a.mustOps(t, 0, append(args, "--stack", dedicatedStack)...).all()
	}
	ops("topic", "create", "moved", "--partitions", "3", "--replication-factor", "2", "--yes")

	ops("config", "set", "broker", "all", "log.cleaner.threads=2", "--yes")
	for _, broker := range []string{"1", "2", "3"} {
		wantAll(t, ops("config", "get", "broker", broker), "log.cleaner.threads", "2")
	}
	ops("config", "set", "broker", "all", "--unset", "log.cleaner.threads", "--yes")

	on(t, testenv.Machine{Stack: dedicatedStack, Name: "apart-1"}, `cd /opt/weir/kafka/current/bin
for i in 1 2 3; do echo $i; done | ./kafka-console-producer.sh --bootstrap-server 172.30.102.11:9092 --topic moved
setsid nohup timeout 100 ./kafka-console-consumer.sh --bootstrap-server 172.30.102.11:9092 --topic moved \
  --consumer-property group.protocol=consumer --group modern --from-beginning >/dev/null 2>&1 </dev/null &`)
	output := ""
	for until := time.Now().Add(time.Minute); !strings.Contains(output, "Stable, 1 member"); time.Sleep(time.Second) {
		if time.Now().After(until) {
			t.Fatalf("the group has no member after a minute:\n%s", output)
		}
		r, err := a.ops(t.Context(), "group", "describe", "modern", "--stack", dedicatedStack) // fails until the group exists
		if err != nil {
			t.Fatal(err)
		}
		output = r.all()
	}
	wantAll(t, output, "console-consumer", "moved-2")

	ops("topic", "reassign", "moved", "--to", "2,3", "--yes")
	wantAll(t, ops("topic", "reassign", "moved", "--to", "2,3", "--yes"), "nothing")
	wantAll(t, ops("verify"), "is healthy")
	wantAll(t, ops("up", "--yes", "--no-verify"), "no changes, checked in")
}
