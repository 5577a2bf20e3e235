package writer_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/writer"
	"weir/jobs/fetch"
	"weir/jobs/fetch/fetchtest"
)

// newBackup has the records a and b in one segment each.
func newBackup(t *testing.T, policy string) (*backuptest.Backup, *backuptest.Log) {
	b := backuptest.New()
	b.Options.Keep = time.Minute
	log := b.Create("orders", 1, map[string]string{"cleanup.policy": policy}).Partitions[0]
	for _, value := range []string{"a", "b"} {
		b.Produce("orders", value)
		b.Commit("orders", archive.GroupOffset{Group: "shop", Offset: 1})
		b.Checkpoint(t)
	}
	return b, log
}

// want runs the writer for a time, and then checks the state and the readable values of each generation.
func want(t *testing.T, b *backuptest.Backup, after time.Duration, generations string) {
	t.Helper()
	for end := b.Now.Add(after); b.Now.Before(end); {
		b.Checkpoint(t)
	}
	got := ""
	for _, topic := range b.Checkpoint(t).Topics[1:] {
		got += fmt.Sprintf(" %s:", topic.State)
		for s, err := range b.Archive.Segments(t.Context(), topic, topic.FirstSegment, topic.NextSegment) {
			if err != nil || new(fetch.Decoder).Each(s.Batches[0], func(r *fetch.Record, _ int16) error { got += string(r.Value); return nil }) != nil {
				got += "?"
			}
		}
	}
	if got = strings.TrimSpace(got); got != generations {
		t.Errorf("after %v: got %q, want %q", after, got, generations)
	}
}

func wantText(t *testing.T, got any, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), part) {
		t.Errorf("got %v, want %q", got, part)
	}
}

func TestKeep_CountsFromDeletionInKafka(t *testing.T) {
	b, log := newBackup(t, "delete")
	want(t, b, 3*time.Minute, "active:ab")
	log.Start = 1
	want(t, b, 55*time.Second, "active:ab")
	want(t, b, 30*time.Second, "active:b")
	b.Delete("orders")
	want(t, b, 55*time.Second, "deleted:b")
	want(t, b, time.Minute, "")
	if topics, _ := b.Store.List(t.Context(), "topics"); len(topics) > 0 || len(b.Store.Objects) > 50 {
		t.Errorf("%d objects and the topics %q remain, want only the checkpoints of 90 seconds", len(b.Store.Objects), topics)
	}
}

func TestKeep_DropsOnlyOverwrittenValuesOfCompactedTopic(t *testing.T) {
	b, log := newBackup(t, "compact")
	b.Produce("orders", "c")
	want(t, b, 0, "active:abc")
	log.Remove(1, 2)
	want(t, b, 80*time.Second, "superseded:abc active:ac")
	want(t, b, 70*time.Second, "superseded:ac active:ac")
}

func TestCheckpoint_RecordsGapOfTopicCreatedWhileStopped(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Create("new", 1, nil).Partitions[0].Start = 1
	b.Produce("new", "x")
	b.Produce("new", "y")
	want(t, b, 0, "active:ab active:y")
	wantText(t, b.Head(t).Incidents, "topic new: Kafka deleted offsets 0 to 0 of partition 0")
}

func TestOpen_IgnoresReplacedWritersGapInAbortedRecords(t *testing.T) {
	b, log := newBackup(t, "delete")
	for producer, value := range []string{"x", "c"} {
		batch := fetchtest.Values(log.End, b.Now.UnixMilli(), value)
		batch.Attributes, batch.Producer = fetchtest.Transactional, int64(producer)
		log.Write(batch)
	}
	log.EndTransaction(0, b.Now.UnixMilli(), true) // the open transaction hides this marker
	replaced := b.Writer
	b.Writer = nil
	b.Checkpoint(t)
	log.Start = log.Stable()
	log.EndTransaction(1, b.Now.UnixMilli(), false)
	if err := replaced.Checkpoint(t.Context()); err == nil {
		t.Fatal("got a checkpoint from the replaced writer, want only its segment")
	}
	b.Writer = nil
	want(t, b, 0, "active:abc")
	wantText(t, b.Head(t).In(archive.Active, "orders").Gaps, "[]")
}

func TestCheckpoint_KeepsRecordsThatKafkaLost(t *testing.T) {
	b, log := newBackup(t, "delete")
	log.Remove(1, 2)
	log.End = 1
	want(t, b, time.Second, "truncated:ab active:a")
	wantText(t, b.Head(t).Incidents, "Kafka has lost records of orders-0")
}

func TestCheckpoint_CopiesDamagedTopicAgain(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Store.Damage("topics/orders/1/0000000/000")
	want(t, b, 20*time.Second, "superseded:?b active:ab")
	if b.Writer.Status().IncidentAt.IsZero() {
		t.Error("the status has no incident")
	}
}

func TestCheckpoint_DoesNotTakeDeniedTopicForDeleted(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Topics["orders"].Denied = true
	want(t, b, 3*time.Minute, "active:ab")
	wantText(t, b.Writer.Status().Problem, "not authorized")
}

func TestCheckpoint_ContinuesTopicAfterStaleMetadata(t *testing.T) {
	b, _ := newBackup(t, "delete")
	topic := b.Topics["orders"]
	delete(b.Topics, "orders")
	want(t, b, 0, "deleted:ab")
	b.Topics["orders"] = topic
	b.Produce("orders", "c")
	want(t, b, 3*time.Minute, "active:abc")
}

func TestCheckpoint_KeepsGroupsIfCoordinatorFails(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Writer, b.Before = nil, func(r kmsg.Request) error {
		if r.Key() == int16(kmsg.OffsetFetch) {
			return errors.New("unreachable")
		}
		return nil
	}
	wantText(t, b.Checkpoint(t).In(archive.Active, "orders").Groups, "shop 0 1")
	wantText(t, b.Writer.Status().Problem, "unreachable")
}

func TestCheckpoint_RequestsOnlyOffsetsOfCoveredTopics(t *testing.T) {
	b := backuptest.New()
	b.Options.Patterns, b.Create("other", 1, nil).Denied = []string{"orders.*"}, true
	b.Commit("other", archive.GroupOffset{Group: "shop"})
	b.Checkpoint(t) // no topic matches yet
	b.Create("orders", 2, nil)
	b.Commit("orders", archive.GroupOffset{Group: "shop", Partition: 1, Offset: 7})
	wantText(t, b.Checkpoint(t).In(archive.Active, "orders").Groups, "[{shop 1 7 }]")
	if b.Denials > 0 {
		t.Errorf("got %d denials, want none", b.Denials)
	}
}

func TestCheckpoint_StoresBufferAfterClusterIsGone(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Produce("orders", "c")
	if _, err := b.Writer.Copy(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.Before = func(kmsg.Request) error { return errors.New("unreachable") }
	want(t, b, 3*time.Minute, "active:abc")
}

func TestCheckpoint_StartsOverInEmptiedDestination(t *testing.T) {
	b, _ := newBackup(t, "delete")
	clear(b.Store.Objects)
	wantText(t, b.Writer.Checkpoint(t.Context()), "lost the last checkpoint")
	b.Writer = nil
	want(t, b, 0, "active:ab")
}

func TestStatus_AgesWhileTransactionIsOpen(t *testing.T) {
	b, log := newBackup(t, "delete")
	open := fetchtest.Values(log.End, b.Now.UnixMilli(), "c")
	open.Attributes = fetchtest.Transactional
	log.Write(open)
	want(t, b, time.Minute, "active:ab")
	if age := b.Now.Sub(b.Writer.Status().CompleteAt); age < time.Minute {
		t.Errorf("got the age %v, want at least a minute", age)
	}
}

func TestOpen_ContinuesAfterDamagedCheckpoint(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Store.Damage(archive.Key(archive.Checkpoints, b.Head(t).Number))
	b.Writer = nil
	want(t, b, 0, "active:ab")
	wantText(t, b.Head(t).Incidents, "checksum mismatch")
}

func TestOpen_Refuses(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Options.Machine = "b"
	_, err := writer.Open(t.Context(), b.Options)
	wantText(t, err, `machine "a" is writing`)
	wantText(t, b.Writer.Close(t.Context()), "<nil>")
	_, err = writer.Open(t.Context(), b.Options)
	wantText(t, err, "<nil>")
	b.ID = "new"
	_, err = writer.Open(t.Context(), b.Options)
	wantText(t, err, "another cluster")
}

func TestCheckpoint_CopiesAgainIfTombstonesMayBeGone(t *testing.T) {
	b, log := newBackup(t, "compact")
	b.Topics["orders"].Settings["delete.retention.ms"] = "20000"
	b.Produce("orders", "tombstone")
	b.Produce("orders", "c")
	b.Sleep(30 * time.Second)
	log.Remove(1, 3)
	want(t, b, time.Second, "superseded:abc active:ac")
	wantText(t, b.Head(t).Incidents, "delete.retention.ms")
}

func TestCheckpoint_RecordsNoGapIfLogStartWasUnknown(t *testing.T) {
	b, log := newBackup(t, "delete")
	clear(b.Store.Objects)
	log.Start, b.Writer, b.Before = 1, nil, func(r kmsg.Request) error {
		if r.Key() == int16(kmsg.ListOffsets) {
			return errors.New("unreachable")
		}
		return nil
	}
	b.Checkpoint(t)
	b.Before = nil
	want(t, b, 0, "active:b")
	wantText(t, b.Head(t).Incidents, "[]")
}

// A writer whose destination is full fails at its first segment, and is opened again.
func TestOpen_FreesSpace(t *testing.T) {
	b, _ := newBackup(t, "delete")
	b.Delete("orders")
	b.Checkpoint(t)
	for range 2 {
		b.Sleep(2 * time.Minute)
		_, err := writer.Open(t.Context(), b.Options)
		wantText(t, err, "<nil>")
	}
	left, _ := b.Store.List(t.Context(), "topics/orders")
	wantText(t, left, "[]")
}

func TestKeep_IgnoresClockJump(t *testing.T) {
	for _, restart := range []bool{false, true} {
		b, _ := newBackup(t, "delete")
		b.Delete("orders")
		b.Checkpoint(t)
		if b.Skew = 365 * 24 * time.Hour; restart {
			b.Writer, b.Options.Steady = nil, &writer.SteadyClock{Uptime: b.Options.Steady.Uptime}
		}
		want(t, b, 40*time.Second, "deleted:ab")
		b.Skew = 0
		want(t, b, time.Minute, "")
		if head := b.Head(t); head.Time.After(b.Now) || b.Writer.Status().CompleteAt.After(b.Now) {
			t.Errorf("at %v, the checkpoint has the time %v, and is complete up to %v", b.Now, head.Time, b.Writer.Status().CompleteAt)
		}
	}
}
