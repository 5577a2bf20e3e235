//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// migrateStack is the stack of a cluster that migrates from ZooKeeper to KRaft.
var migrateStack = stackName + "-migrate"

const migrateConfig = `config:
  weir:cluster:
    machines:
      - {name: migrate-1, address: 172.30.101.11, container: true}
      - {name: migrate-2, address: 172.30.101.12, container: true}
      - {name: migrate-3, address: 172.30.101.13, container: true}
    containers: {subnet: 172.30.101.0/24}
    zookeeper: {heap: 128m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka: {mode: zookeeper, heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    topics:
      - {name: orders, partitions: 3, config: {retention.ms: 86400000}}
`

// migratingCluster is the project and brokers of migrateStack.
type migratingCluster struct {
	project
	brokers []string
}

// newMigratingCluster brings up the cluster in ZooKeeper mode. Its machines are removed when the test ends.
func newMigratingCluster(t *testing.T) migratingCluster {
	t.Helper()
	m := migratingCluster{project: newProject(t, migrateStack).withContainers(t, "migrate-", 3)}
	for i := range 3 {
		m.brokers = append(m.brokers, fmt.Sprintf("172.30.101.%d:9092", 11+i))
	}
	m.declare(t, "zookeeper")
	m.up(t, "--no-verify")
	return m
}

// config returns the stack file for the given mode. The mode "finished" means KRaft with ZooKeeper removed.
func (m migratingCluster) config(mode string) string {
	if mode == "finished" {
		return strings.Replace(m.config("kraft"), "    zookeeper: {heap", "    # zookeeper: {heap", 1)
	}
	return strings.Replace(migrateConfig, "mode: zookeeper", "mode: "+mode, 1)
}

// declare writes the stack file for the given mode.
func (m migratingCluster) declare(t *testing.T, mode string) {
	t.Helper()
	m.setFile(t, m.config(mode))
}

// up runs `ops up` and returns its output.
func (m migratingCluster) up(t *testing.T, args ...string) string {
	t.Helper()
	return m.mustOps(t, 0, append([]string{"up"}, args...)...).all()
}

// migrate migrates the cluster to KRaft, up to the last step that can be rolled back.
func (m migratingCluster) migrate(t *testing.T) {
	t.Helper()
	m.declare(t, "kraft")
	wantAll(t, m.mustOps(t, 0, "preview").stdout, "start a KRaft controller on each broker's machine", "to migrate the metadata", "you can roll back")
	wantAll(t, m.up(t, "--yes"), "cluster "+migrateStack+" is healthy", "can stay unfinalized indefinitely")
	m.wantReceipt(t)
	m.wantNoChanges(t)
	wantAll(t, m.mustOps(t, 0, "migrate").stdout, "KRaft, dual-write mode (rollback possible)")
}

// wantFinalized checks that the migration is complete, and that ZooKeeper and the temporary controllers are gone.
func (m migratingCluster) wantFinalized(t *testing.T) {
	t.Helper()
	m.wantNoChanges(t)
	wantAll(t, m.mustOps(t, 0, "migrate").stdout, "  KRaft\n", "nothing to migrate")
	for _, machine := range m.machines {
		on(t, machine, "for unit in weir-zookeeper weir-kafka-controller; do ! systemctl cat $unit.service 2>/dev/null || exit 1; done; ! test -e /var/lib/weir/kafka-controller")
	}
}

// wantNoChanges checks that the cluster matches the stack file.
func (m migratingCluster) wantNoChanges(t *testing.T) {
	t.Helper()
	wantAll(t, m.up(t, "--no-verify"), "no changes, checked in")
	m.mustOps(t, 0, "drift")
}
