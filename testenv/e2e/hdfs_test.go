package e2e

import (
	"strings"
	"testing"

	"weir/testenv"
)

// hdfsStack is a stack that contains only HDFS.
var hdfsStack = stackName + "-hdfs"

const hdfsConfig = `config:
  weir:cluster:
    machines:
      - {name: hdfs-1, address: 172.30.113.11, container: true}
      - {name: hdfs-2, address: 172.30.113.12, container: true}
      - {name: hdfs-3, address: 172.30.113.13, container: true}
    containers: {subnet: 172.30.113.0/24}
    hdfs: {}
`

// newHDFS writes the stack file. The machines are removed when the test ends.
func newHDFS(t *testing.T) (p project, machines []testenv.Machine) {
	t.Helper()
	p = newProject(t, hdfsStack).withContainers(t, "hdfs-", 3)
	p.setFile(t, hdfsConfig)
	return p, p.machines
}

// HDFS starts, stores a file, and is not restarted by a no-op up. The NameNode is never reformatted while the
// DataNodes still hold blocks.
func testHDFS_PreservesData(t *testing.T) {
	p, machines := newHDFS(t)
	wantAll(t, p.mustOps(t, 0, "up", "--yes").stdout, "3 of 3 DataNodes live", "cluster "+hdfsStack+" is healthy")
	on(t, machines[1], "head -c 3000000 /dev/urandom >/root/sent && HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs -put /root/sent /spark/kept")
	sum := on(t, machines[1], "sha256sum </root/sent")
	read := func() {
		t.Helper()
		if got := on(t, machines[2], "/opt/weir/hdfs/current/bin/hdfs dfs -cat /spark/kept | sha256sum"); got != sum {
			t.Errorf("got checksum %s, want %s", got, sum)
		}
	}

	processes := func() (all string) {
		for _, m := range machines {
			all += on(t, m, "systemctl show --property=MainPID --value 'weir-hdfs-*'")
		}
		return all
	}
	before := processes()
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	if after := processes(); after != before {
		t.Errorf("after an update without changes: got PIDs %s, want %s", after, before)
	}

	// Simulate losing the NameNode's disk. The DataNodes' blocks must remain recoverable.
	on(t, machines[0], "systemctl stop weir-hdfs-namenode && mv /var/lib/weir/hdfs/name /root/lost")
	wantAll(t, p.mustOps(t, 1, "up", "--yes").all(), "the NameNode metadata in /var/lib/weir/hdfs/name is missing", "/var/lib/weir/hdfs/checkpoint on hdfs-2")
	if listing := strings.TrimSpace(on(t, machines[0], "ls /var/lib/weir/hdfs")); strings.Contains(listing, "name") {
		t.Errorf("got the directories %s, want no new file system next to existing blocks", listing)
	}
	on(t, machines[0], "mv /root/lost /var/lib/weir/hdfs/name")
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	read()
}
