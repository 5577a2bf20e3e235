package storage

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestObserve_Directories(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	const ours = "data/meta.properties #\nversion=1\ncluster.id=AAA\nnode.id=3\ndirectory.id=DDD\n"
	for _, c := range []struct {
		name  string
		files []string
		want  Observation
		// refused is a substring of the expected error, or "" if the directory is usable.
		refused string
	}{
		{"nothing", nil, Observation{}, ""},
		{"formatted but never started", []string{ours, "data/__cluster_metadata-0/0.checkpoint x"}, Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD"}, ""},
		{"in use", []string{ours, "data/__cluster_metadata-0/0.log x", "server.properties process.roles=broker,controller\n"},
			Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, Installed: true}, ""},
		{"disk added", []string{ours, "data/__cluster_metadata-0/0.log x", "second/"},
			Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, needsFormat: true}, ""},
		{"disk added at the front", []string{"second/meta.properties cluster.id=AAA\nnode.id=3\n", "second/__cluster_metadata-0/0.log x"},
			Observation{Records: true, misplaced: "second"}, "which must be the first entry of kafka.dataDirs"},
		{"two disks", []string{ours, "second/meta.properties cluster.id=AAA\nnode.id=3\n"}, Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD"}, ""},
		{"interrupted format", []string{"data/__cluster_metadata-0/0.checkpoint x"}, Observation{}, ""},
		{"restored by a quorum recovery", []string{ours, "data/__cluster_metadata-0/0.log x", "data/__cluster_metadata-0/leader-epoch-checkpoint"},
			Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Directory: "DDD", Records: true, Restored: true}, ""},
		{"disk lost", []string{"server.properties process.roles=broker,controller\n"}, Observation{Installed: true}, ""},
		{"directory changes", []string{"old/meta.properties cluster.id=AAA\nnode.id=3\n", "old/__cluster_metadata-0/0.log x", "server.properties process.roles=broker,controller\nlog.dirs=DIR/old\n"},
			Observation{removedDirCluster: "AAA", Records: true, Installed: true}, ""},
		{"data of another node", []string{"data/meta.properties cluster.id=AAA\nnode.id=4\n"}, Observation{Formatted: true, Cluster: "AAA", nodeID: "4"}, "hint: correct the id or the address"},
		{"data of a ZooKeeper-mode broker", []string{"data/meta.properties version=0\nbroker.id=3\ncluster.id=AAA\n"}, Observation{Formatted: true, Cluster: "AAA"}, "has data from a ZooKeeper-mode cluster"},
		{"data of a migrated broker", []string{"data/meta.properties version=0\nbroker.id=3\ncluster.id=AAA\n", "server.properties process.roles=broker\n"},
			Observation{Formatted: true, Cluster: "AAA", nodeID: "3", Installed: true}, ""},
		{"unrelated files", []string{"data/thesis.txt x"}, Observation{unexpected: "data contains thesis.txt"}, "data contains thesis.txt but no Kafka data; nothing was formatted\nhint: check that the correct disk is mounted"},
		{"metadata without meta.properties", []string{"data/__cluster_metadata-0/0.log x"}, Observation{Records: true}, "no meta.properties"},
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
			got, err := disk.Observe(t.Context(), 3)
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
			c.want.data, c.want.Service, c.want.Log, c.want.Occupied = got.data, got.Service, got.Log, got.Occupied
			if !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			err = got.Check()
			if (err != nil) != (c.refused != "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("got %v, want %q", err, c.refused)
			}
		})
	}
}

func TestObserve_InstallationAndLog(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	const log, segment, snapshot = "data/__cluster_metadata-0/", "00000000000000000040.log", "00000000000000000035-0000000004.checkpoint"
	const config = "process.roles=broker,controller\r\ncontroller.quorum.bootstrap.servers=a:9093,b:9095\n# tab\t'quote' %s\npath=C:\\users\n"
	dir := filepath.Join(t.TempDir(), "it's a *")
	disk := Disk{Machine: machine, Dir: dir + "/data", ExtraDirs: []string{dir + "/second"}, Config: dir + "/server.properties", Home: dir + "/current", Unit: "weir-test-missing.service"}
	observe := func() Observation {
		t.Helper()
		got, err := disk.Observe(t.Context(), 3)
		if err != nil {
			t.Fatal(err)
		}
		got.State = "" // it depends on whether this host runs systemd
		return got
	}
	if got := observe(); got.Service != (Service{}) || got.Occupied || !reflect.DeepEqual(got.Log, LogFiles{}) || got.OwnVote {
		t.Errorf("got %+v on an empty machine", got)
	}

	kafkatest.Write(t, dir, "second/__cluster_metadata-0/0.log", "server.properties ")
	if got := observe(); !got.Log.Exists || got.Occupied || !got.Configured || got.Installed {
		t.Errorf("got %+v, want a log directory, an empty first directory and an empty properties file", got)
	}

	kafkatest.Write(t, dir, "server.properties "+config, "kafka-4.4.0/libs/kafka-clients-4.4.0.jar", "kafka-4.4.0/libs/kafka-clients-test.jar",
		log+"00000000000000000000.log old", log+segment+" newest", log+snapshot+" x", log+snapshot+".part x", log+"notes.log x",
		log+`quorum-state {"leaderId":1,"leaderEpoch":7,"votedId":3,"data_version":1}`)
	if err := os.Symlink(dir+"/kafka-4.4.0", disk.Home); err != nil {
		t.Fatal(err)
	}
	got := observe()
	if want := (Service{Release: "4.4.0", ReleaseDir: dir + "/kafka-4.4.0", Configured: true, Config: config}); got.Service != want {
		t.Errorf("got %+v, want %+v", got.Service, want)
	}
	want := LogFiles{
		Exists: true, ElectionEpoch: 7, Snapshots: []LogFile{{Name: snapshot, Size: 1, Offset: 35, Epoch: 4}},
		Segments: []LogFile{{Name: "00000000000000000000.log", Size: 3}, {Name: segment, Size: 6, Offset: 40}},
	}
	if !reflect.DeepEqual(got.Log, want) {
		t.Errorf("got %+v, want %+v", got.Log, want)
	}
	if !got.OwnVote || !got.Occupied || !got.HasRole(kafka.ControllerRole) || !got.BootstrapsFromPort(9095) || got.BootstrapsFromPort(909) {
		t.Errorf("got %+v, want a controller that has voted for itself and knows port 9095", got)
	}
}
