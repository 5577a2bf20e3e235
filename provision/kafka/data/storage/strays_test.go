package storage

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

func TestStrays_RealShell(t *testing.T) {
	const suffix, segment = ".0123456789abcdef0123456789abcdef-stray", "/00000000000000000000"
	batch := func(offset uint64, epoch, records uint32) []byte {
		b := make([]byte, 70)
		binary.BigEndian.PutUint64(b, offset)
		binary.BigEndian.PutUint32(b[8:], 70-12)
		binary.BigEndian.PutUint32(b[12:], epoch)
		binary.BigEndian.PutUint32(b[23:], records-1)
		b[16] = 2
		return b
	}
	deleted, moved := adminapi.DirectoryID{1, 0, '\n', 0, 0, 255}, adminapi.DirectoryID{2}
	log := slices.Concat(batch(0, 1, 5), batch(5, 1, 5), batch(10, 3, 2))
	dir := t.TempDir()
	for file, content := range map[string][]byte{
		metadataLog + "/0.log":                      slices.Concat([]byte("\x28\x01\x02\x00"), moved[:], []byte(removeTopicRecord), deleted[:], []byte{0}),
		"live-0" + segment + ".log":                 log,
		"a-0" + suffix + segment + ".log":           log,
		"a-0" + suffix + "/partition.metadata":      []byte("version: 0\ntopic_id: " + deleted.String()),
		"b-1-12" + suffix + segment + ".log":        log,
		"b-1-12" + suffix + segment + ".index":      {0, 0, 0, 9, 0, 0, 0, 70},
		"b-1-12" + suffix + "/partition.metadata":   []byte("version: 0\ntopic_id: " + moved.String() + "\n"),
		"b-1-12" + suffix + segment[:19] + "12.log": nil,
		"c-0" + suffix + segment + ".log":           log[:200],
		"d-0" + suffix + segment + ".log":           nil,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(dir+"/"+file), 0o700), os.WriteFile(dir+"/"+file, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	disk := BrokerDisk(shellWithUnit("active"), "", []string{dir})
	want := Strays{
		{Dir: dir, Name: "a-0" + suffix, Bytes: 210, TopicID: deleted, TopicDeleted: true, Epoch: 3, End: 12},
		{Dir: dir, Name: "b-1-12" + suffix, Bytes: 210, TopicID: moved, Partition: 12, Epoch: 3, End: 12},
		{Dir: dir, Name: "c-0" + suffix, Bytes: 200},
		{Dir: dir, Name: "d-0" + suffix},
	}
	if got, err := disk.DescribeStrays(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v; want %+v", []Stray(got), err, []Stray(want))
	}
	open, err := os.Open(want[0].Path() + segment + ".log") // as by a running broker
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	if err := errors.Join(os.Link(want[1].Path()+segment+".log", dir+"/copy"), disk.DeleteStrays(t.Context(), want[:2])); err != nil {
		t.Fatal(err)
	}
	if info, err := open.Stat(); err != nil || info.Size() != 0 {
		t.Errorf("the open segment still takes space: %v", err)
	}
	if content, err := os.ReadFile(dir + "/copy"); err != nil || len(content) != len(log) {
		t.Errorf("the hard link has %d bytes: %v", len(content), err)
	}
	if disk.DeleteStrays(t.Context(), Strays{{Dir: dir, Name: "live-0"}}) == nil {
		t.Error("a live replica could be deleted")
	}
	if got, err := disk.Strays(t.Context()); err != nil || got.String() != "2 stray directories (200 B)" {
		t.Errorf("after the deletion: got %v, %v", got, err)
	}
}

func TestDeleteCanaryStrays_KeepsOtherDirectories(t *testing.T) {
	dir, canary := t.TempDir(), cluster.ReceiptPrefix+"x-0"
	shellIn(t, dir, "mkdir -p a/orders-0.1f-stray a/"+canary+" b/"+canary+`.1f-stray; echo "log.dirs=$PWD/a,$PWD/b" >config`)
	if err := (Disk{Machine: shellWithUnit("active"), Config: dir + "/config"}).DeleteCanaryStrays(t.Context()); err != nil {
		t.Fatal(err)
	}
	shellIn(t, dir, "rmdir b a/orders-0.1f-stray a/"+canary)
}
