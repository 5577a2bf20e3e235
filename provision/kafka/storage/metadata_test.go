package storage

import (
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestDisk_Metadata(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	const ours = "data/meta.properties #\nversion=1\ncluster.id=AAA\nnode.id=3\ndirectory.id=DDD\n"
	for _, c := range []struct {
		name  string
		files []string
		want  MetadataDir
		// refused is a substring of the expected error, or "" if the directory is usable.
		refused string
	}{
		{"nothing", nil, MetadataDir{}, ""},
		{"formatted but never started", []string{ours, "data/__cluster_metadata-0/0.checkpoint x"}, MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD"}, ""},
		{"in use", []string{ours, "data/__cluster_metadata-0/0.log x", "server.properties process.roles=broker,controller\n"},
			MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, Installed: true}, ""},
		{"disk added", []string{ours, "data/__cluster_metadata-0/0.log x", "second/"},
			MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, needsFormat: true}, ""},
		{"disk added at the front", []string{"second/meta.properties cluster.id=AAA\nnode.id=3\n", "second/__cluster_metadata-0/0.log x"},
			MetadataDir{Records: true, misplaced: "second"}, "which must be the first entry of kafka.dataDirs"},
		{"two disks", []string{ours, "second/meta.properties cluster.id=AAA\nnode.id=3\n"}, MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD"}, ""},
		{"interrupted format", []string{"data/__cluster_metadata-0/0.checkpoint x"}, MetadataDir{}, ""},
		{"restored by a quorum recovery", []string{ours, "data/__cluster_metadata-0/0.log x", "data/__cluster_metadata-0/leader-epoch-checkpoint"},
			MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, Restored: true}, ""},
		{"disk lost", []string{"server.properties process.roles=broker,controller\n"}, MetadataDir{Installed: true}, ""},
		{"directory changes", []string{"old/meta.properties cluster.id=AAA\nnode.id=3\n", "old/__cluster_metadata-0/0.log x", "server.properties process.roles=broker,controller\nlog.dirs=DIR/old\n"},
			MetadataDir{removedDirCluster: "AAA", Records: true, Installed: true}, ""},
		{"data of another node", []string{"data/meta.properties cluster.id=AAA\nnode.id=4\n"}, MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "4"}, "hint: correct the id or the address"},
		{"data of a ZooKeeper-mode broker", []string{"data/meta.properties version=0\nbroker.id=3\ncluster.id=AAA\n"}, MetadataDir{Formatted: true, Cluster: "AAA"}, "has data from a ZooKeeper-mode cluster"},
		{"data of a migrated broker", []string{"data/meta.properties version=0\nbroker.id=3\ncluster.id=AAA\n", "server.properties process.roles=broker\n"},
			MetadataDir{Formatted: true, Cluster: "AAA", nodeID: "3", Installed: true}, ""},
		{"unrelated files", []string{"data/thesis.txt x"}, MetadataDir{unexpected: "data contains thesis.txt"}, "data contains thesis.txt but no Kafka data; nothing was formatted\nhint: check that the correct disk is mounted"},
		{"metadata without meta.properties", []string{"data/__cluster_metadata-0/0.log x"}, MetadataDir{Records: true}, "no meta.properties"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's")
			for i, f := range c.files {
				c.files[i] = strings.ReplaceAll(f, "DIR", dir)
			}
			kafkatest.Write(t, dir, c.files...)
			disk := Disk{Machine: machine, Dir: dir + "/data", Config: dir + "/server.properties"}
			if strings.Contains(strings.Join(c.files, " "), "second/") {
				disk.ExtraDirs = []string{dir + "/second"}
			}
			got, err := disk.Metadata(t.Context(), 3)
			if err != nil {
				t.Fatal(err)
			}
			c.want.Machine, c.want.ID = "m1", 3
			if c.want.unexpected != "" {
				c.want.unexpected = dir + "/" + c.want.unexpected
			}
			if c.want.misplaced != "" {
				c.want.misplaced = dir + "/" + c.want.misplaced
			}
			if got.data != "" && !strings.HasPrefix(got.data, dir) {
				t.Errorf("data in %s, want a directory of this machine", got.data)
			}
			c.want.data = got.data
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			err = got.Check()
			if (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("got %v, want %q", err, c.refused)
			}
		})
	}
}
