package recount

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
)

// messages encodes a publication as snapshot topic records, starting at offset.
func messages(t *testing.T, offset int64, p snapshot.Publication) (all []*sarama.ConsumerMessage) {
	t.Helper()
	add := func(key string, value []byte, err error) {
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, &sarama.ConsumerMessage{
			Topic: "popularity-snapshots", Offset: offset + int64(len(all)), Key: []byte(key), Value: value,
		})
	}
	for id, page := range p.News {
		page.State, page.Epoch, page.From, page.Next = p.State, p.Epoch, p.From, p.NextOffset
		value, err := page.Encode()
		add(snapshot.PageKey(p.Partition, id), value, err)
	}
	value, err := p.Marker.Encode()
	add(snapshot.MarkerKey(p.Partition), value, err)
	return all
}

func watchOf(fed bool, end int64) *Watch {
	input := records.Bounds{Start: map[int32]int64{0: 0}, End: map[int32]int64{0: end}}
	return &Watch{Job: inventory.Job{Topic: "user-behavior-topic", SnapshotTopic: "popularity-snapshots"}, Input: input, Spans: NewSpans(input.Start, 1000), ExpectsInput: fed}
}

// foldAll feeds messages to w and returns the result of fold. The first old messages form the existing tail.
func foldAll(t *testing.T, w *Watch, old int, messages ...*sarama.ConsumerMessage) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	feed, complete := make(chan *sarama.ConsumerMessage), make(chan int32)
	go func() {
		for i, m := range messages {
			if i == old {
				send(ctx, complete, 0)
			}
			send(ctx, feed, m)
		}
		if len(messages) == old {
			send(ctx, complete, 0)
		}
	}()
	return w.fold(ctx, 1, feed, complete, nil)
}

func TestWatch_WaitsForConclusiveSnapshots(t *testing.T) {
	foreign := at("s1", 100, 999)
	foreign.Topic = "another-topic"
	type publications = []snapshot.Publication
	tests := []struct {
		name string
		fed  bool
		end  int64
		old  publications
		new  publications
		want string // substring of the finding; empty if none is expected
	}{
		{"caught up at once", true, 150, publications{at("s1", 100, 120), at("s1", 120, 150)}, nil, ""},
		{"caught up while it was watched", true, 150, publications{at("s1", 100, 120)}, publications{at("s1", 120, 150)}, ""},
		{"advancing but not caught up", true, 900, publications{at("s1", 100, 120)}, publications{at("s1", 120, 150)}, ""},
		{"stuck", true, 150, publications{at("s1", 100, 120)}, nil, "are stuck at offset 120 of 150"},
		{"publishing nothing", true, 150, nil, nil, "no complete snapshot of partition 0"},
		{"publishing only for another topic", true, 150, publications{foreign}, nil, "no complete snapshot"},
		{"an empty topic with a producer", true, 0, nil, nil, "although a producer is declared"},
		{"an empty topic without a producer", false, 0, nil, nil, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchOf(tt.fed, tt.end)
				var records []*sarama.ConsumerMessage
				old := 0
				for i, p := range slices.Concat(tt.old, tt.new) {
					records = append(records, messages(t, int64(len(records)), p)...)
					if i < len(tt.old) {
						old = len(records)
					}
				}
				if err := foldAll(t, w, old, records...); err != nil {
					t.Fatal(err)
				}
				got := w.Unproven(time.Second)
				switch {
				case tt.want == "" && len(got) > 0:
					t.Errorf("got %+v, want nothing wrong", got)
				case tt.want != "" && (len(got) != 1 || !strings.Contains(got[0], tt.want)):
					t.Errorf("got %+v, want one reason that says %q", got, tt.want)
				}
			})
		})
	}
}

// If the existing tail was not read in time, nothing can be concluded about the calculator.
func TestWatch_TimesOutReadingTail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		if err := watchOf(true, 10).fold(ctx, 1, nil, nil, nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want that the time was over", err)
		}
	})
}

func TestWatch_RejectsMalformedSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchOf(true, 10)
		err := foldAll(t, w, 1, &sarama.ConsumerMessage{Topic: "popularity-snapshots", Key: []byte("0"), Value: []byte(`{"changes":-1}`)})
		if err == nil || !strings.Contains(err.Error(), "popularity-snapshots-0, offset 0") {
			t.Errorf("got %v, want an error that names the record", err)
		}
	})
}

func TestWatch_IgnoresTombstones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchOf(false, 0)
		if err := foldAll(t, w, 1, &sarama.ConsumerMessage{Topic: "popularity-snapshots"}); err != nil {
			t.Error(err)
		}
	})
}

func TestWatch_IgnoresSnapshotsOfDeletedTopic(t *testing.T) {
	for _, c := range []struct {
		name, current, published string
		partition                int32
		want                     int
	}{
		{"same id", "new", "new", 0, 1},
		{"state from before topic ids", "new", "", 0, 1},
		{"another id", "new", "old", 0, 0},
		{"removed partition without ids", "", "", 4, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, p := watchOf(false, 0), at("s1", 100, 120)
			w.topicID, p.TopicID, p.Partition = c.current, c.published, c.partition
			all := messages(t, 0, p)
			if err := foldAll(t, w, len(all), all...); err != nil || len(w.Spans.ByPartition) != c.want {
				t.Errorf("%s: got %d spans and %v, want %d", c.name, len(w.Spans.ByPartition), err, c.want)
			}
		})
	}
}

// An empty new topic has nothing to recount, but its calculator is about to stop.
func TestWatch_FindsTotalsOfDeletedTopic(t *testing.T) {
	for _, c := range []struct {
		name, published string
		visits          int64
		republished     bool
		want            bool
	}{
		{name: "same topic", published: "new", visits: 5},
		{name: "deleted topic", published: "old", visits: 5, want: true},
		{name: "deleted topic without visits", published: "old"},
		{name: "published again during the watch", published: "old", visits: 5, republished: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, p := watchOf(false, 0), at("s1", 100, 120)
			w.topicID = "new"
			last := p.Marker
			last.TopicID = c.published
			last.Total.N = c.visits
			w.markers = snapshotlog.Markers{0: last}
			var later []*sarama.ConsumerMessage
			if c.republished {
				p.TopicID = "new"
				later = messages(t, 0, p)
			}
			if err := foldAll(t, w, 0, later...); err != nil {
				t.Fatal(err)
			}
			if got := w.HasTotalsOfDeletedTopic(); got != c.want {
				t.Errorf("%s: got %t, want %t", c.name, got, c.want)
			}
		})
	}
}

func TestWatch_UsesMarkerWithoutItsPages(t *testing.T) {
	p := at("s1", 100, 150)
	for name, tail := range map[string][]*sarama.ConsumerMessage{"after an import": messages(t, 0, p)[1:], "quiet partition": nil} {
		synctest.Test(t, func(t *testing.T) {
			w := watchOf(false, 150)
			if tail == nil {
				w.markers = snapshotlog.Markers{0: p.Marker}
			}
			if err := foldAll(t, w, len(tail), tail...); err != nil || len(w.Unproven(0)) > 0 {
				t.Errorf("%s: got %v and %q, want a pass", name, err, w.Unproven(0))
			}
		})
	}
}
