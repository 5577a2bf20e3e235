package store_test

import (
	"cmp"
	"encoding/hex"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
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

// Its compacted range has neither a time nor a high watermark.
func TestStoredBackups_KeepTheirCompactedRanges(t *testing.T) {
	b := backuptest.New()
	during := compactedHistory(b, func() { b.Sleep(2 * time.Second) })
	b.Store.Objects = readObjects(t, "testdata/f84541e5.txt")
	b.WantRestored(t, b.Store, "orders")
	b.Produce("orders", "f")
	r := restore.Request{Archive: b.Archive, Head: b.Checkpoint(t), Client: backuptest.NewCluster("target").Client(), Topics: []string{"orders"}, At: during, Now: b.Clock}
	b.WantRestored(t, b.Store, "orders")
	plan, err := r.Plan(t.Context())
	if err = cmp.Or(err, r.Check(plan)); err == nil || !strings.Contains(err.Error(), "compaction can have removed") || len(r.Head.Topics) != 2 {
		t.Errorf("got %v and %d generations", err, len(r.Head.Topics))
	}
}

// Its first generation has a damaged segment, and two records that Kafka had deleted before the second copy.
func TestStoredBackups_JoinTheirGenerations(t *testing.T) {
	b := backuptest.New()
	storedHistory(b, func() { b.Sleep(2 * time.Second) })
	b.Store.Objects = readObjects(t, "testdata/d5d3e1b4.txt")
	target := backuptest.NewCluster("target")
	r := restore.Request{Archive: b.Archive, Head: b.Head(t), Client: target.Client(), Topics: []string{"orders"}, IncludeExpired: true, Now: b.Clock}
	plan, err := r.Plan(t.Context())
	if err == nil {
		err = r.Run(t.Context(), plan, func(*restore.Topic, float64) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	if got, want := target.Topics["orders"].Contents(), b.Topics["orders"].Contents(); !reflect.DeepEqual(got, want) {
		t.Errorf("restored %q, want %q", got, want)
	}
	b.Topics["orders"].Partitions[0].Start = 2
	b.Sleep(time.Minute)
	b.Produce("orders", "d")
	b.Checkpoint(t)
	b.WantRestored(t, b.Store, "orders")
}

// compactedHistory returns a time at which a record was current that Kafka compacted before it was copied.
func compactedHistory(b *backuptest.Backup, checkpoint func()) (during time.Time) {
	storedHistory(b, checkpoint)
	b.Topics["orders"].Settings["cleanup.policy"] = "compact"
	b.Produce("orders", "d")
	during = b.Now
	b.Produce("orders", "e")
	b.Topics["orders"].Partitions[0].Remove(6, 7)
	checkpoint()
	return during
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
