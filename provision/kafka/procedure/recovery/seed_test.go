package recovery

import (
	"encoding/binary"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestReplaceVoters(t *testing.T) {
	const segment, appended = metadataLogDir + "/00000000000000000000.log", metadataLogDir + "/00000000000000000050.log"
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for name, seedFiles := range map[string][]string{
		"the seed is the source": nil,
		"the seed lags":          {"meta.properties cluster.id=CLUSTER\nnode.id=2\ndirectory.id=" + directoryOf(2), segment + " old", metadataLogDir + "/quorum-state {}"},
		"the seed is empty":      {},
	} {
		t.Run(name, func(t *testing.T) {
			root := filepath.Join(t.TempDir(), "it's")
			machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m"}))
			kafkatest.Write(t, root, "config process.roles=controller\n")
			kafkatest.Write(t, root+"/source", "meta.properties cluster.id=CLUSTER\nnode.id=1\ndirectory.id="+directoryOf(1),
				segment+" valid-partial", metadataLogDir+`/quorum-state {"leaderId":-1,"leaderEpoch":9}`)
			c := Cluster{backupDir: root + "/backup", nodes: []Node{{ID: 1, disk: storage.Disk{Machine: machine, Dir: root + "/source", Config: root + "/config"}}}}
			if seedFiles != nil {
				kafkatest.Write(t, root+"/seed", seedFiles...)
				c.nodes = append(c.nodes, Node{ID: 2, disk: storage.Disk{Machine: machine, Dir: root + "/seed", Config: root + "/config"}})
			}
			nodes, err := c.inspect(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			source, seed := nodes[0], nodes[len(nodes)-1]
			source.Log = MetadataLog{Epoch: 7, EndOffset: 50, validBytes: int64(len("valid"))}
			seed.dir.User, seed.Lost = me.Username, !seed.HasMetadata()
			r := run{
				Plan:    &Plan{cluster: c, Nodes: nodes, Source: source, Seed: seed, named: []string{"a", "b"}, degraded: []DegradedPartition{{Topic: "t"}}},
				Options: Options{Step: func(string, string) {}},
			}
			for _, step := range r.steps()[:2] { // the others stop services
				if err := step(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if err := r.replaceVoters(t.Context()); err != nil {
				t.Fatal(err)
			}

			if got, _ := os.ReadFile(filepath.Join(seed.disk.Dir, segment)); string(got) != "valid" {
				t.Errorf("the old segment contains %q, want the source's valid bytes", got)
			}
			if got, _ := os.ReadFile(filepath.Join(seed.disk.Dir, appended)); len(got) < crcEnd || binary.BigEndian.Uint32(got[lengthEnd:]) != 9+epochGap {
				t.Errorf("the new segment is %x, want epoch %d", got, 9+epochGap)
			}
			if _, err := os.Stat(seed.logDir() + "/quorum-state"); (err == nil) != (seed == source) {
				t.Errorf("quorum-state must not be copied: %v", err)
			}
			if info, err := os.Stat(r.BackupFile(source)); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("backup: %v, %v; want a private file", info, err)
			}
			if saved, err := readCheckpoint(t.Context(), seed.Node); err != nil || saved.Epoch != 9+epochGap || len(saved.Degraded) != 1 || slices.Contains(saved.Lost, 1) {
				t.Errorf("checkpoint: %+v, %v", saved, err)
			}
			if err := r.checkUnchanged(t.Context()); (err == nil) != (seed.Lost) {
				t.Errorf("checkUnchanged after a survivor's log changed: %v", err)
			}

			// ops up must refuse until the checkpoint is removed.
			form := func() error {
				dir, err := seed.disk.Observe(t.Context(), seed.ID)
				if err != nil || dir.Cluster != "CLUSTER" {
					t.Fatalf("the seed's directory: %+v, %v", dir, err)
				}
				_, err = storage.Nodes{}.Form([]storage.Observation{dir})
				return err
			}
			if err := form(); err == nil || !strings.Contains(err.Error(), "ops quorum recover --lost a --lost b") {
				t.Errorf("with a checkpoint: got %v, want a refusal", err)
			}
			if err := r.removeCheckpoints(t.Context()); err != nil || form() != nil {
				t.Errorf("without a checkpoint: %v, %v", err, form())
			}
		})
	}
}
