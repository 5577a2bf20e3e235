package storage

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

func TestDisk_HighWatermarks(t *testing.T) {
	machine, dir := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"})), t.TempDir()
	if got, err := (Disk{Machine: machine, Dir: dir}).HighWatermarks(t.Context()); err != nil || len(got) > 0 {
		t.Errorf("of an empty directory: got %v, %v; want none", got, err)
	}
	kafkatest.MarkUsed(t, dir, time.Now())
	want := map[string]int64{"clicks-0": 1000, "many.words-9-12": 7}
	if got, err := (Disk{Machine: machine, Dir: dir}).HighWatermarks(t.Context()); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// A false positive would block the start while all brokers are down, because none could confirm that it has the
// data.
func TestLastUsed_NewDirectoryIsNotMissingData(t *testing.T) {
	machine := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"}))
	for _, c := range []struct {
		name, file string
		missing    bool
	}{
		{"new directory", "log.dirs=ROOT/a\n", false},
		{"existing directory is empty", "log.dirs=ROOT/a,ROOT/b\n", true},
		{"existing directory in a handwritten file", "log.dirs=ROOT/a , ROOT/b \n", true},
		{"previous directories unknown", "", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			kafkatest.MarkUsed(t, filepath.Join(root, "a"), time.Now())
			config := filepath.Join(root, "server.properties")
			if err := os.WriteFile(config, []byte(strings.ReplaceAll(c.file, "ROOT", root)), 0o600); err != nil {
				t.Fatal(err)
			}
			_, _, missing, err := Disk{Machine: machine, Dir: filepath.Join(root, "a"), ExtraDirs: []string{filepath.Join(root, "b")}, Config: config}.LastUsed(t.Context())
			if err != nil || missing != c.missing {
				t.Errorf("some data may be missing: %t, %v; want %t", missing, err, c.missing)
			}
		})
	}
}
