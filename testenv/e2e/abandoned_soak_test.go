//go:build soak

package e2e

import (
	"context"
	"fmt"
	"testing"

	"weir/testenv"
)

// abandonedStack is the stack whose components are abandoned during their installation.
var abandonedStack = stackName + "-abandoned"

const (
	abandonedMachines = `config:
  weir:cluster:
    machines:
      - {name: abandoned-1, address: 172.30.201.11, container: true}
      - {name: abandoned-2, address: 172.30.201.12, container: true}
      - {name: abandoned-3, address: 172.30.201.13, container: true}
    containers: {subnet: 172.30.201.0/24}
`
	abandonedKafka = `    kafka: {mode: kraft, version: 4.4.0, heap: 384m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa", config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}}
`
)

// listInstalled prints weir's running units, the users of its processes, and its managed files. Data
// directories and system users are omitted, because a removal keeps them.
const listInstalled = `systemctl list-units --plain --no-legend --state=running,activating 'weir-*.service' | awk '{print "unit", $1}'
ps -eo user:32= | awk '/^weir-/ {print "process of", $1}' | sort -u
{
  find /etc/systemd/system -path '*/weir-*' ! -type d
  find /var/lib/weir/manifest -name '*.json'
  [ ! -d /etc/weir ] || find /etc/weir ! -type d
  [ ! -d /opt/weir ] || find /opt/weir -maxdepth 3 -name current
} | sort`

// abandoned is the project and machines of abandonedStack.
type abandoned struct {
	project
	machines []testenv.Machine
}

// A component whose first installation was killed must be in the state, or removing its section would leave it
// on the machines.
func TestUp_RemovesAbandonedComponent_Soak(t *testing.T) {
	const units = "/etc/systemd/system/"
	a := newAbandoned(t)
	base := abandonedMachines
	a.up(t, base)
	t.Run("zookeeper", func(t *testing.T) {
		a.abandon(t, base, "    zookeeper: {heap: 256m}\n", units+"weir-zookeeper.service")
	})
	t.Run("hdfs", func(t *testing.T) { a.abandon(t, base, "    hdfs: {}\n", units+"weir-hdfs-namenode.service") })
	t.Run("spark", func(t *testing.T) {
		a.abandon(t, base, "    spark: {cores: 1, memory: 1g}\n", units+"weir-spark-master.service")
	})
	t.Run("kafka", func(t *testing.T) { a.abandon(t, base, abandonedKafka, units+"weir-kafka.service") })

	// The other components need brokers, which must not find the half-formatted directories of the killed run.
	for _, m := range a.machines {
		on(t, m, "rm -rf /var/lib/weir/kafka")
	}
	base += abandonedKafka + "    topics: [{name: visits, partitions: 3}]\n"
	a.up(t, base)
	t.Run("jobs", func(t *testing.T) { // a job starts too quickly to wait for its unit
		a.abandon(t, base, "    jobs: [{name: producer, kind: producer, machine: abandoned-1, topic: visits}]\n", "/var/lib/weir/manifest/job-producer.json")
	})
	t.Run("monitoring", func(t *testing.T) { a.abandon(t, base, "    monitoring: {}\n", units+"weir-node-exporter.service") })
}

func newAbandoned(t *testing.T) abandoned {
	t.Helper()
	a := abandoned{project: newTestProject(t)}
	for i := range 3 {
		a.machines = append(a.machines, testenv.Machine{Stack: abandonedStack, Name: fmt.Sprintf("abandoned-%d", i+1)})
	}
	if _, err := testenv.Sweep(t.Context(), abandonedStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), abandonedStack); err != nil {
			t.Error(err)
		}
	})
	return a
}

// up applies a stack file.
func (a abandoned) up(t *testing.T, config string) {
	t.Helper()
	if err := a.write(abandonedStack, config); err != nil {
		t.Fatal(err)
	}
	a.mustOps(t, 0, "up", "--stack", abandonedStack, "--yes", "--no-verify")
}

// abandon adds a section to base, kills up once a file exists on the first machine, and applies base again. The
// machines must then be unchanged.
func (a abandoned) abandon(t *testing.T, base, section, file string) {
	var before []string
	for _, m := range a.machines {
		before = append(before, on(t, m, listInstalled))
	}
	if err := a.write(abandonedStack, base+section); err != nil {
		t.Fatal(err)
	}
	installing := func(ctx context.Context) bool {
		_, err := a.machines[0].Exec(ctx, "test", "-e", file)
		return err == nil
	}
	if err := killUpWhen(t, a.project, abandonedStack, installing, "--yes", "--no-verify"); err != nil {
		t.Fatal(err)
	}
	a.up(t, base)
	for i, m := range a.machines {
		if after := on(t, m, listInstalled); after != before[i] {
			t.Errorf("%s has:\n%s\nwant, as before:\n%s", m.Name, after, before[i])
		}
	}
}
