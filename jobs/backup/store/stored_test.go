package store_test

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/store"
)

// The files stand for the backups that users have, so they must never be regenerated.
func TestStoredBackups_RestoreAndContinue(t *testing.T) {
	for _, c := range []struct{ file, reads, continues string }{{"302d0d0a", "-", "-"}, {"302d0d0a", "-", "a-"}, {"encrypted", "b", "cb"}} {
		t.Run(c.file+" "+c.continues, func(t *testing.T) {
			b := backuptest.New()
			storedHistory(b, func() { b.Sleep(2 * time.Second) })
			b.Store.Objects = readObjects(t, "testdata/"+c.file+".txt")
			b.WantRestored(t, store.Decrypt(b.Store, keys(c.reads)...), "orders")

			b.Use(store.Encrypt(b.Store, keys(c.continues)...))
			b.Produce("orders", "d")
			head := b.Checkpoint(t)
			if topic := head.In(archive.Active, "orders"); topic.Generation != 1 || topic.NextSegment != 4 || len(head.Incidents) > 0 {
				t.Errorf("the copy did not continue: %+v, %v", topic, head.Incidents)
			}
			b.WantRestored(t, store.Decrypt(b.Store, keys(c.continues)[0]), "orders")
		})
	}
}

func readObjects(t *testing.T, file string) map[string][]byte {
	text, err := os.ReadFile(file)
	objects := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		if name, data, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" && err == nil {
			objects[name], err = hex.DecodeString(data)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// storedHistory brings a cluster into the state that the stored backups have.
func storedHistory(b *backuptest.Backup, checkpoint func()) {
	b.Create("orders", 2, nil)
	for i, value := range []string{"a", "b", "c"} {
		b.Produce("orders", value, value+value)
		b.Commit("orders", archive.GroupOffset{Group: "shop", Offset: int64(i + 1)})
		checkpoint()
	}
}
