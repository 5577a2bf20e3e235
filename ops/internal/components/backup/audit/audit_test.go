package audit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/fetch/fetchtest"
)

func TestRun(t *testing.T) {
	const segment = "topics/orders/1/0000000/000"
	type log = *backuptest.Log
	for _, c := range []struct {
		name, policy string
		change       func(b *backuptest.Backup, l log)
		intact       bool
		want         string
	}{
		{"equal", "delete", func(*backuptest.Backup, log) {}, true, "3 of 3 []"},
		{"newer records", "delete", func(b *backuptest.Backup, _ log) { b.Produce("orders", "d") }, true, "3 of 3 []"},
		{"several chunks", "delete", func(b *backuptest.Backup, _ log) {
			for range 3 {
				b.Produce("orders", slices.Repeat([]string{"x"}, chunkRecords)...)
			}
			b.Checkpoint(t)
		}, true, "30003 of 30003 []"},
		{"expired", "delete", func(_ *backuptest.Backup, l log) { l.Start = 2 }, true, "1 of 3 []"},
		{"compacted", "compact", func(_ *backuptest.Backup, l log) { l.Remove(1, 2) }, true, "2 of 3 []"},
		{"additional record", "delete", func(_ *backuptest.Backup, l log) { l.Remove(1, 2) }, false, "the cluster lacks the record at offset 1"},
		{"different record", "compact", func(_ *backuptest.Backup, l log) {
			l.Remove(2, 3)
			l.Append(fetchtest.Values(2, 1, "c"), false)
		}, false, "the backup lacks the record at offset 2"},
		{"missing topic", "delete", func(b *backuptest.Backup, _ log) { b.Create("new", 1, nil) }, false, "complete copy of topic new"},
		{"expired tombstone", "compact", func(b *backuptest.Backup, l log) {
			b.Produce("orders", "tombstone")
			b.Produce("orders", "d")
			b.Sleep(48 * time.Hour)
			l.Remove(2, 4)
			b.Checkpoint(t)
		}, false, "tombstones can have expired"},
		{"stopped service", "delete", func(b *backuptest.Backup, _ log) { b.Sleep(time.Hour) }, false, "has topic orders only up to"},
		{"deleted while the service is stopped", "delete", func(b *backuptest.Backup, _ log) { b.Sleep(time.Hour); b.Delete("orders") }, false, "has it only up to"},
		{"gap", "delete", func(b *backuptest.Backup, l log) { l.Start, l.End = 5, 5; b.Checkpoint(t) }, false, "offsets 3 to 4"},
		{"excluded after a gap", "delete", func(b *backuptest.Backup, l log) {
			l.Start, l.End = 5, 5
			b.Checkpoint(t)
			b.Options.Exclude, b.Writer = []string{"ord.*"}, nil
			b.Checkpoint(t)
		}, true, "of 3 []"},
		{"missing segment", "delete", func(b *backuptest.Backup, _ log) { delete(b.Store.Objects, segment) }, false, segment + " is damaged"},
		{"damaged checkpoint", "delete", func(b *backuptest.Backup, _ log) { b.Store.Damage("checkpoints/0000000/001") }, false, "checksum mismatch"},
		{"repaired segment", "delete", func(b *backuptest.Backup, _ log) {
			recopy(t, b, segment)
		}, true, "mismatch] 3 of 3 []"},
		{"repaired segment after the deleted records", "delete", func(b *backuptest.Backup, l log) {
			l.Start = 1
			recopy(t, b, "topics/orders/1/0000000/001")
		}, true, "mismatch] 2 of 2 []"},
		{"only segment with deleted records", "delete", func(b *backuptest.Backup, l log) { l.Start = 1; recopy(t, b, segment) }, false, "the second copy does not have"},
		{"only segment with overwritten values", "compact", func(b *backuptest.Backup, l log) { l.Remove(0, 1); recopy(t, b, segment) }, false, "the second copy does not have"},
		{"lost records have expired", "delete", func(b *backuptest.Backup, l log) {
			l.Start = 1
			recopy(t, b, segment)
			b.Writer.Keep = 4 * time.Second
			for range 4 {
				b.Checkpoint(t)
			}
		}, true, "2 of 2 []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := backuptest.New()
			l := b.Create("orders", 2, map[string]string{"cleanup.policy": c.policy}).Partitions[0]
			for _, value := range []string{"a", "b", "c"} {
				b.Produce("orders", value)
				b.Checkpoint(t)
			}
			c.change(b, l)
			result, err := Request{Archive: b.Archive, Head: b.Head(t), Newest: b.Head(t).Number, Live: b.Client(), StaleBefore: b.Now.Add(-time.Minute), Progress: func(string) {}}.Run(t.Context())
			got := fmt.Sprint(result.Problems)
			for _, topic := range result.Topics {
				got += fmt.Sprintf(" %d of %d %v", topic.Compared, topic.Records, topic.Problems)
			}
			if err != nil || result.Intact != c.intact || !strings.Contains(got, c.want) {
				t.Errorf("got %t, %q, %v; want %t, %q", result.Intact, got, err, c.intact, c.want)
			}
		})
	}
}

// recopy damages a segment, and runs the writer until it has copied the topic again.
func recopy(t *testing.T, b *backuptest.Backup, segment string) {
	b.Store.Damage(segment)
	for range 10 {
		b.Checkpoint(t)
	}
}

func TestRun_ReportsDeletedRecordsAfterTheLastCheckpoint(t *testing.T) {
	for _, c := range []struct {
		name            string
		fetched, writes bool
		wait            time.Duration
		want            string
	}{
		{"frozen service", false, false, 5 * time.Second, "false [orders: Kafka has deleted offsets 1 to 1 of partition 0, which are not in the last checkpoint"},
		{"next checkpoint has a gap", false, true, 0, "false [orders: Kafka deleted offsets 1 to 1 of partition 0 before they were copied]"},
		{"next checkpoint has the records", true, true, 0, "true []"},
		{"next checkpoint is not due", true, false, 0, "true []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := backuptest.New()
			l := b.Create("orders", 2, nil).Partitions[0]
			b.Produce("orders", "a")
			head := b.Checkpoint(t)
			if b.Produce("orders", "b", "c"); c.fetched {
				if _, err := b.Writer.Copy(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			l.Start = 2
			result, err := Request{Archive: b.Archive, Head: head, Live: b.Client(), Now: b.Clock, Progress: func(string) {}, NextHead: func() (*archive.Checkpoint, error) {
				if b.Sleep(c.wait); !c.writes {
					return nil, nil
				}
				return b.Checkpoint(t), nil
			}}.Run(t.Context())
			if got := fmt.Sprint(result.Intact, result.Problems); err != nil || !strings.HasPrefix(got, c.want) {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}

func TestRun_FailsIfTopicIsNotChecked(t *testing.T) {
	b := backuptest.New()
	b.Create("orders", 1, nil)
	secret := b.Create("secret", 1, nil)
	r := Request{Archive: b.Archive, Head: b.Checkpoint(t), Live: b.Client(), Progress: func(string) {}}
	secret.Denied = true
	for other, want := range map[string]string{"secret": "cannot compare topic secret", "typo": `matches ["typo"]`} {
		r.Topics = []string{"orders", other}
		if _, err := r.Run(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", other, err, want)
		}
	}
}

func TestRun_PassesWhileFirstCopyAdvances(t *testing.T) {
	b := backuptest.New()
	b.Checkpoint(t)
	open := fetchtest.Values(0, 1, "a")
	open.Attributes = fetchtest.Transactional
	b.Create("new", 1, nil).Partitions[0].Write(open)
	for i, want := range []string{"true [new]", "true [new]", "false []"} { // undiscovered, recently begun, and stuck
		result, err := Request{
			Archive: b.Archive, Head: b.Head(t), Topics: []string{"new"}, Live: b.Client(), StaleBefore: b.Now.Add(-time.Minute), Progress: func(string) {},
			NextHead: func() (*archive.Checkpoint, error) { return b.Checkpoint(t), nil },
		}.Run(t.Context())
		if got := fmt.Sprint(result.Intact, result.Copying); err != nil || got != want {
			t.Errorf("run %d: got %s, %v; want %s", i, got, err, want)
		}
		b.Sleep(40 * time.Second)
		b.Checkpoint(t)
	}
}

func TestRun_ReportsTimeBeforeOpenTransaction(t *testing.T) {
	b := backuptest.New()
	l := b.Create("orders", 1, nil).Partitions[0]
	complete := b.Checkpoint(t).In(archive.Active, "orders").CompleteAt
	open := fetchtest.Values(0, 1, "a")
	open.Attributes = fetchtest.Transactional
	l.Write(open)
	b.Sleep(40 * time.Second)
	head := b.Checkpoint(t)
	result, err := Request{Archive: b.Archive, Head: head, Newest: head.Number, Progress: func(string) {}}.Run(t.Context())
	if err != nil || result.CompleteAt.Before(complete) || !result.CompleteAt.Before(head.Time) {
		t.Errorf("got %v, %v; want a time from %v until before %v", result.CompleteAt, err, complete, head.Time)
	}
}
