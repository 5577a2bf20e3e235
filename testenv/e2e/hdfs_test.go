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
	p = newTestProject(t)
	for _, name := range []string{"hdfs-1", "hdfs-2", "hdfs-3"} {
		machines = append(machines, testenv.Machine{Stack: hdfsStack, Name: name})
	}
	if _, err := testenv.Sweep(t.Context(), hdfsStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), hdfsStack); err != nil {
			t.Error(err)
		}
	})
	if err := p.write(hdfsStack, hdfsConfig); err != nil {
		t.Fatal(err)
	}
	return p, machines
}

// HDFS starts, stores a file, and is not restarted by a no-op up. The NameNode is never reformatted while the
// DataNodes still hold blocks.
func testHDFS_PreservesData(t *testing.T) {
	p, machines := newHDFS(t)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes").stdout, "3 of 3 DataNodes live", "cluster "+hdfsStack+" is healthy")
	on(t, machines[1], "head -c 3000000 /dev/urandom >/root/sent && HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs -put /root/sent /spark/kept")
	sum := on(t, machines[1], "sha256sum </root/sent")
	read := func() {
		t.Helper()
		if got := on(t, machines[2], "/opt/weir/hdfs/current/bin/hdfs dfs -cat /spark/kept | sha256sum"); got != sum {
			t.Errorf("the file is %s, want %s", got, sum)
		}
	}

	processes := func() (all string) {
		for _, m := range machines {
			all += on(t, m, "systemctl show --property=MainPID --value 'weir-hdfs-*'")
		}
		return all
	}
	before := processes()
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes", "--no-verify")
	if after := processes(); after != before {
		t.Errorf("an up without a change has restarted servers: %s, were %s", after, before)
	}

	// Simulate losing the NameNode's disk. The DataNodes' blocks must remain recoverable.
	on(t, machines[0], "systemctl stop weir-hdfs-namenode && mv /var/lib/weir/hdfs/name /root/lost")
	wantAll(t, p.mustOps(t, 1, "up", "--stack", hdfsStack, "--yes").all(), "the NameNode metadata in /var/lib/weir/hdfs/name is missing", "/var/lib/weir/hdfs/checkpoint on hdfs-2")
	if listing := strings.TrimSpace(on(t, machines[0], "ls /var/lib/weir/hdfs")); strings.Contains(listing, "name") {
		t.Errorf("a file system was made where blocks of another one are: %s", listing)
	}
	on(t, machines[0], "mv /root/lost /var/lib/weir/hdfs/name")
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes", "--no-verify")
	read()
}
