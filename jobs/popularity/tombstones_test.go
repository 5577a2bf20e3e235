package popularity

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// brokerWithMessages returns a mock broker whose single-partition topic s holds the given messages. The
// reported end offset includes more additional messages that are never sent.
func brokerWithMessages(t *testing.T, more int64, messages ...[2]string) *sarama.MockBroker {
	t.Helper()
	b := sarama.NewMockBroker(t, 1)
	t.Cleanup(b.Close)
	fetched := &sarama.FetchResponse{Version: 4}
	for offset, m := range messages {
		var value sarama.Encoder
		if m[1] != "" {
			value = sarama.StringEncoder(m[1])
		}
		fetched.AddRecord("s", 0, sarama.StringEncoder(m[0]), value, int64(offset))
	}
	fetched.SetLastOffsetDelta("s", 0, int32(len(messages)-1))
	fetched.SetLastStableOffset("s", 0, int64(len(messages)))
	fetched.GetBlock("s", 0).HighWaterMarkOffset = int64(len(messages))
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
			{ApiKey: 0, MaxVersion: 7}, {ApiKey: 1, MaxVersion: 4}, {ApiKey: 2, MaxVersion: 1}, {ApiKey: 3, MaxVersion: 7}, {ApiKey: 18}, {ApiKey: 22, MaxVersion: 1},
		}),
		"MetadataRequest":       sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetLeader("s", 0, 1),
		"InitProducerIDRequest": sarama.NewMockInitProducerIDResponse(t),
		"OffsetRequest": sarama.NewMockOffsetResponse(t).SetOffset("s", 0, sarama.OffsetOldest, 0).
			SetOffset("s", 0, sarama.OffsetNewest, int64(len(messages))+more),
		"FetchRequest": sarama.NewMockWrapper(fetched),
	})
	return b
}

// recordingProducer records the messages that are sent to it.
type recordingProducer struct {
	sarama.SyncProducer
	messages []*sarama.ProducerMessage
}

func (p *recordingProducer) SendMessages(all []*sarama.ProducerMessage) error {
	p.messages = append(p.messages, all...)
	return nil
}

// encoded returns the messages of a publication as key-value pairs.
func encoded(t *testing.T, p publication) (all [][2]string) {
	t.Helper()
	err := p.messages(func(key string, value []byte) error {
		all = append(all, [2]string{key, string(value)})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestTombstones_DeletePagesOfReplacedState(t *testing.T) {
	earlier := newLedger(t, t.TempDir(), 0, 1, 2) // the new topic has no partition 2
	earlier.identity.State = "1"
	var held [][2]string
	for partition := range int32(3) {
		apply(t, earlier, partition, chunkOf(t, 0, "gone|1|1|1", "kept|1|1|1"))
		commit(t, earlier)
		held = append(held, encoded(t, earlier.publish(partition))...)
	}
	held = append(held, [2]string{"0/deleted", ""}, [2]string{"somebody's", "own"})

	l := newLedger(t, t.TempDir(), 0, 1)
	l.identity.State = "2"
	apply(t, l, 0, chunkOf(t, 0, "kept|1|1|1")) // partition 1 has no records in the new state
	commit(t, l)
	b := brokerWithMessages(t, 0, held...)
	o, err := newPublisher(Settings{Brokers: []string{b.Addr()}, SnapshotTopic: "s", DeadLetterTopic: "d", Topic: "t"})
	if err != nil {
		t.Fatal(err)
	}
	defer o.close()
	sent := &recordingProducer{SyncProducer: o.producer}
	o.producer = sent
	e := &engine{ledger: l, partitions: []int32{0, 1}, publisher: o, log: discardLogger()}
	e.writers = new(startup).newWriterWatch()
	if err := e.publish(t.Context(), e.publications()); err != nil {
		t.Fatal(err)
	}
	if got, want := e.acked.take(), map[int32]int64{0: 1, 1: 0}; !maps.Equal(got, want) || len(e.acked.take()) > 0 {
		t.Errorf("publications up to %v arrived, want %v once", got, want)
	}

	var view snapshot.View
	left := map[string]bool{} // whether each key survives compaction
	take := func(key, value []byte) {
		m, err := snapshot.Decode(key, value)
		if err != nil {
			return
		}
		view.Add(m)
		left[string(key)] = value != nil
	}
	for _, m := range held {
		take([]byte(m[0]), append([]byte(nil), m[1]...)) // an empty value becomes nil
	}
	for _, m := range sent.messages {
		key, _ := m.Key.Encode()
		var value []byte
		if m.Value != nil {
			value, _ = m.Value.Encode()
		} else if string(key) == "0/kept" {
			t.Errorf("got a tombstone for %s, want only its replacement", key)
		}
		take(key, value)
	}
	for partition, want := range []map[string]behavior.Sums{{"kept": l.shards[0].sums[0]}, {}} {
		s, complete := view.Snapshot(int32(partition))
		if !complete || s.State != "2" || !maps.Equal(s.Pages, want) {
			t.Errorf("partition %d: complete: %v, %+v; want %v of state 2", partition, complete, s, want)
		}
	}
	for key, want := range map[string]bool{"0": true, "1": true, "0/kept": true, "0/gone": false, "1/kept": false, "1/gone": false, "2": false, "2/kept": false, "2/gone": false} {
		if left[key] != want {
			t.Errorf("the topic has key %s: %v, want %v", key, left[key], want)
		}
	}
}

func TestPublish_AnnouncesEmptyPartitionOnce(t *testing.T) {
	dir := t.TempDir()
	l := newLedger(t, dir, 0)
	if !l.HasUnpublished(0) {
		t.Fatal("a new state has nothing to say of its partition")
	}
	if p := l.publish(0); !p.first || len(p.pages) != 0 || p.marker.Pages != 0 {
		t.Errorf("got %+v, want a marker of nothing", p)
	}
	l.Published(0, 0)
	commit(t, l)
	if err := l.store.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	l = newLedger(t, dir, 0)
	if l.HasUnpublished(0) {
		t.Error("it is announced again after a start")
	}
	apply(t, l, 0, chunkOf(t, 0, "a|1|1|1"))
	commit(t, l)
	if p := l.publish(0); p.first || p.marker.From != 0 || len(p.pages) != 1 {
		t.Errorf("got %+v, want what was added from the beginning", p)
	}
}

func TestTombstones_CanceledWhenPartitionIsReleased(t *testing.T) {
	for _, c := range []struct {
		name    string
		more    int64
		deleted int
	}{{"still owned", 0, 1}, {"released during the scan", 9, 0}} {
		t.Run(c.name, func(t *testing.T) {
			b := brokerWithMessages(t, c.more, [2]string{"0/old", `{"state":"1","from":0,"next":1,"sums":{},"added":{}}`})
			o, err := newPublisher(Settings{Brokers: []string{b.Addr()}, SnapshotTopic: "s", DeadLetterTopic: "d", Topic: "t"})
			if err != nil {
				t.Fatal(err)
			}
			defer o.close()
			sent := &recordingProducer{SyncProducer: o.producer}
			o.producer = sent
			var log strings.Builder
			e := &engine{publisher: o, log: slog.New(slog.NewTextHandler(&log, nil))}
			pubs := []publication{{first: true, marker: snapshot.Marker{Position: snapshot.Position{State: "2"}}}}
			if c.more > 0 {
				b.SetNotifier(func(int, int) { e.cancelTombstones() }) // at the first request of the scan
			}
			if err := e.tombstonesOnce(t.Context(), pubs); err != nil || pubs[0].first {
				t.Errorf("got %v, to be tried again: %t; want no error and no retry", err, pubs[0].first)
			}
			if canceled := strings.Contains(log.String(), context.Canceled.Error()); canceled != (c.more > 0) {
				t.Errorf("logged %q, want a canceled scan: %t", &log, c.more > 0)
			}
			if len(sent.messages) != c.deleted {
				t.Errorf("%d pages are deleted, want %d", len(sent.messages), c.deleted)
			}
		})
	}
}
