//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
)

// A file survives a rolling restart, the loss of a machine, and that machine's replacement.
func TestHDFS_SurvivesMachineLoss_Soak(t *testing.T) {
	p, machines := newHDFS(t)
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	const hdfs = "/opt/weir/hdfs/current/bin/hdfs dfs "
	on(t, machines[1], "head -c 9000000 /dev/urandom >/root/sent && HADOOP_USER_NAME=spark "+hdfs+"-put /root/sent /spark/kept")
	sum := on(t, machines[1], "sha256sum </root/sent")
	read := func() {
		t.Helper()
		if got := on(t, machines[0], hdfs+"-cat /spark/kept | sha256sum"); got != sum {
			t.Errorf("the file is %s, want %s", got, sum)
		}
	}
	wantAll(t, p.mustOps(t, 0, "roll", "--hdfs", "--stack", hdfsStack, "--yes").stdout, "5 servers restarted")
	read()

	if err := testenv.Remove(t.Context(), hdfsStack, "hdfs-3"); err != nil {
		t.Fatal(err)
	}
	read()
	another := strings.NewReplacer("hdfs-3", "hdfs-4", "113.13", "113.14").Replace(hdfsConfig)
	if err := p.write(hdfsStack, another); err != nil {
		t.Fatal(err)
	}
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes", "--no-verify")
	eventually(t, "the blocks are copied to the new machine", func() bool {
		r, err := p.ops(t.Context(), "verify", "--only", "hdfs", "--stack", hdfsStack)
		return err == nil && r.code == 0
	})
	read()

	// A live DataNode is removed only after its blocks have been copied elsewhere, including blocks with a
	// single replica.
	on(t, machines[1], "HADOOP_USER_NAME=spark "+hdfs+"-D dfs.replication=1 -put /root/sent /spark/single")
	if err := p.write(hdfsStack, strings.Replace(another, "hdfs: {}", "hdfs: {dataNodes: [hdfs-1, hdfs-4]}", 1)); err != nil {
		t.Fatal(err)
	}
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	if got := on(t, machines[0], hdfs+"-cat /spark/single | sha256sum"); got != sum {
		t.Errorf("the file with a single copy is %s, want %s", got, sum)
	}
}

// The NameNode and DataNodes start using a new disk and then drop the old one, whose blocks are re-replicated
// from other machines. If the old disk is dropped without waiting for that, listing it again restores the
// missing blocks.
func TestHDFS_MovesToAnotherDisk_Soak(t *testing.T) {
	p, machines := newHDFS(t)
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	const dfs = "HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs "
	declare := func(dirs string) {
		t.Helper()
		if err := p.write(hdfsStack, strings.Replace(hdfsConfig, "hdfs: {}", "hdfs: {dataDirs: ["+dirs+"]}", 1)); err != nil {
			t.Fatal(err)
		}
	}
	var sums []string
	put := func() {
		t.Helper()
		file := fmt.Sprintf("/spark/%d", len(sums))
		sums = append(sums, on(t, machines[1], "head -c 150000000 /dev/urandom >/root/sent && "+dfs+"-D dfs.blocksize=2097152 -put /root/sent "+file+" && sha256sum </root/sent"))
	}
	read := func(when string) {
		t.Helper()
		for i, want := range sums {
			if got := on(t, machines[2], fmt.Sprintf("%s-cat /spark/%d | sha256sum", dfs, i)); got != want {
				t.Errorf("%s: file %d is %s, want %s", when, i, got, want)
			}
		}
	}
	const old, added = "/var/lib/weir/hdfs", "/var/lib/weir/hdfs-2"
	put()
	declare(added)
	wantAll(t, p.mustOps(t, 1, "preview", "--stack", hdfsStack).all(), "the NameNode metadata is in /var/lib/weir/hdfs/name")
	declare(old + ", " + added)
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	put()

	for _, m := range machines {
		on(t, m, "sed -i 's|file://"+old+"/data,||' /etc/weir/hdfs/hdfs-site.xml && systemctl restart weir-hdfs-datanode.service")
	}
	on(t, machines[0], "systemctl restart weir-hdfs-namenode.service")
	eventually(t, "the NameNode misses blocks", func() bool {
		r, err := p.ops(t.Context(), "status", "--stack", hdfsStack)
		return err == nil && regexp.MustCompile(`reported blocks [1-9]\d* needs additional`).MatchString(r.all())
	})
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	read("the old directory is listed again")

	// A file with a single replica blocks the change before any data is lost.
	on(t, machines[1], "for i in 1 2 3 4; do "+dfs+"-D dfs.replication=1 -put /etc/services /spark/single-$i; done")
	declare(added)
	refused := p.mustOps(t, 1, "up", "--stack", hdfsStack, "--yes").all()
	wantAll(t, refused, "files have their only replica in a directory", "-setrep -w 2 /spark/single-")
	on(t, machines[1], dfs+"-setrep -w 2 /spark/single-1 /spark/single-2 /spark/single-3 /spark/single-4")
	p.mustOps(t, 0, "up", "--stack", hdfsStack, "--yes")
	for _, m := range machines {
		on(t, m, "rm -r "+old)
	}
	read("the old directory is gone")
}
