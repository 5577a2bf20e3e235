package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
)

// The calculator's fetch loop must skip the offset gaps that compaction leaves in the middle of a batch, at the
// end of a batch, and in place of whole batches.
func testFetch_SkipsCompactionGaps(t *testing.T) {
	x := newTrial(t, "gaps", faultSeed(t))
	quickCleaner(t)
	topic := x.snapshots()
	for key, value := range compactable() {
		alter(t, topic, key, *value)
	}
	written := 0
	for round := range 40 { // compaction keeps each key's last record, wherever it is in its batch
		var messages []*sarama.ProducerMessage
		for i := range 50 {
			key := (i*(round+1) + round) % 500
			messages = append(messages, &sarama.ProducerMessage{
				Key: sarama.StringEncoder(fmt.Sprint(key)), Value: sarama.StringEncoder(fmt.Sprintf("%d of round %d", i, round)),
			})
		}
		x.write(topic, 0, messages...)
		written += len(messages)
	}
	left := x.compacted(topic, 0)
	if len(left) > written/2 {
		t.Fatalf("%d records of %d are left: that shows nothing", len(left), written)
	}
	end := left[len(left)-1].Offset + 1
	left = slices.DeleteFunc(left, func(m *sarama.ConsumerMessage) bool { return string(m.Key) == snapshot.TopKey }) // records with this key are still being compacted
	want := make([]string, len(left))
	for i, m := range left {
		want[i] = formatRecord(m.Offset, m.Key, m.Value)
	}
	for from := int64(0); from < end; from += 7 { // start in gaps and in the middle of batches
		first, _ := slices.BinarySearchFunc(left, from, func(m *sarama.ConsumerMessage, offset int64) int { return int(m.Offset - offset) })
		if got := x.fetchRange(topic, from, end); !slices.Equal(got, want[first:]) {
			t.Fatalf("from offset %d: %d records, want %d\ngot  %.300v\nwant %.300v", from, len(got), len(want)-first, got, want[first:])
		}
	}
	t.Logf("%d records of %d are left, in %d offsets", len(left), written, end)
}

// fetchRange returns the records that the calculator's reader fetches from partition 0 between two offsets.
func (l *floodTopic) fetchRange(topic string, from, until int64) (all []string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), floodTimeout)
	defer cancel()
	err := fetch.Range(ctx, l.client, topic, 0, from, until, func(r *fetch.Record) {
		if string(r.Key) != snapshot.TopKey {
			all = append(all, formatRecord(r.Offset, r.Key, r.Value))
		}
	})
	if err != nil {
		l.t.Fatalf("from offset %d: %v", from, err)
	}
	return all
}

func formatRecord(offset int64, key, value []byte) string {
	return fmt.Sprintf("%d: %s=%s", offset, key, value)
}

// After the start of a log has been deleted, a reader can resume in the middle of a batch. Reading from a
// deleted offset must fail instead of silently skipping records.
func testFetch_RejectsOffsetBelowLogStart(t *testing.T) {
	l := newFloodTopic(t, "cut")
	var messages []*sarama.ProducerMessage
	for i := range 100 {
		messages = append(messages, &sarama.ProducerMessage{Value: sarama.StringEncoder(fmt.Sprint(i))})
	}
	l.write(l.topic, 0, messages...)
	const start = 41 // in the middle of a batch
	if err := l.admin.DeleteRecords(l.topic, map[int32]int64{0: start}); err != nil {
		t.Fatal(err)
	}
	for _, from := range []int64{start, start + 1, 99} {
		got := l.fetchRange(l.topic, from, 100)
		if len(got) != int(100-from) || got[0] != formatRecord(from, nil, fmt.Append(nil, from)) {
			t.Errorf("from offset %d: got %v, want the records from there on", from, got)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), floodTimeout)
	defer cancel()
	var offsetErr *fetch.OffsetError
	err := fetch.Range(ctx, l.client, l.topic, 0, start-1, 100, func(*fetch.Record) {})
	if !errors.As(err, &offsetErr) || offsetErr.LogStart != start || offsetErr.Diverged {
		t.Errorf("from offset %d: got %v, want that the log begins at %d", start-1, err, start)
	}
}
