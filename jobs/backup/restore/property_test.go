package restore_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
	"weir/jobs/backup/writer"
	"weir/jobs/popularity/fetch/fetchtest"
)

var seeds = flag.Uint64("seeds", 40, "number of random histories")

var errCrash = errors.New("crashed")

// crashing fails random writes, before or after they take effect. The choice depends on the key, because writes are concurrent.
type crashing struct {
	store.Store
	salt uint64
}

func (c crashing) write(key string, do func() error) error {
	switch crc32.ChecksumIEEE(fmt.Append(nil, c.salt, key)) % 17 {
	case 0:
		return errCrash
	case 1:
		_ = do()
		return errCrash
	}
	return do()
}

func (c crashing) Create(ctx context.Context, key string, data []byte) error {
	return c.write(key, func() error { return c.Store.Create(ctx, key, data) })
}

func (c crashing) Delete(ctx context.Context, key string) error {
	return c.write(key, func() error { return c.Store.Delete(ctx, key) })
}

// history is a random workload with two competing writers.
type history struct {
	*backuptest.Backup
	*rand.Rand
	writers [2]*writer.Writer
}

type snapshot struct {
	topic    string
	at       time.Time
	contents map[string][]string
}

func TestRestore_EqualsSourceAtAnyTime(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := &history{Backup: backuptest.New(), Rand: rand.New(rand.NewPCG(seed, 0))}
				h.Options.BufferBytes, h.Options.Keep = 200+h.IntN(2000), time.Duration(h.IntN(2))*40*time.Second
				h.Create("log", 3, nil)
				h.Create("table", 2, map[string]string{"cleanup.policy": "compact"})
				h.Checkpoint(t)
				var snapshots []snapshot
				for i := range 150 {
					topic := []string{"log", "table"}[h.IntN(2)]
					if h.step(t, topic); i%15 == 14 {
						h.Sleep(100 * time.Millisecond)
						snapshots = append(snapshots, snapshot{topic, h.Now, h.Topics[topic].Contents()})
					}
				}
				h.settle(t)
				for _, s := range append(snapshots, snapshot{topic: "log", contents: h.Topics["log"].Contents()}, snapshot{topic: "table", contents: h.Topics["table"].Contents()}) {
					if s.at.IsZero() || h.Options.Keep == 0 || h.Now.Sub(s.at) < h.Options.Keep {
						h.check(t, s)
					}
				}
			})
		})
	}
}

// settle writes a checkpoint without any fault.
func (h *history) settle(t *testing.T) {
	h.Writer = nil
	h.Checkpoint(t)
}

func (h *history) step(t *testing.T, name string) {
	h.Sleep(time.Second / 2)
	topic := h.Topics[name]
	p := h.IntN(len(topic.Partitions) - 1) // the last one stays empty
	switch log, n := topic.Partitions[p], h.IntN(100); {
	case n < 40:
		log.Append(h.batch(log.End), h.IntN(2) == 0)
	case n < 55:
		h.Commit(name, archive.GroupOffset{Group: fmt.Sprint("g", h.IntN(2)), Partition: int32(p), Offset: h.Int64N(log.End + 1), Metadata: fmt.Sprint(n)})
	case n < 57:
		topic.Partitions = append(topic.Partitions, new(backuptest.Log))
	case n < 61 && name == "log":
		h.settle(t)
		log.Start += h.Int64N(log.End - log.Start + 1)
		h.settle(t)
	default:
		h.write(t, &h.writers[h.IntN(8)/7])
	}
}

// batch has gaps as compaction leaves them: before it, in it and at its end. It can be empty.
func (h *history) batch(end int64) fetchtest.Batch {
	field := func() []byte { return [][]byte{nil, {}, fmt.Append(nil, h.Int())}[min(2, h.IntN(6))] }
	b := fetchtest.Batch{First: end + h.Int64N(2), FirstTime: h.Now.UnixMilli(), LatestTime: h.Now.UnixMilli(), Producer: h.Int64N(2)}
	b.Last, b.Attributes = b.First+h.Int64N(5), int16(h.IntN(2)*fetchtest.Transactional|h.IntN(2)*fetchtest.LogAppendTime)
	if h.IntN(12) == 0 {
		b.Attributes |= int16(1 + h.IntN(4))
	}
	for offset := b.First; offset <= b.Last; offset++ {
		r := fetchtest.Record{Offset: offset, Time: b.FirstTime, Key: field(), Value: field(), Headers: []fetchtest.Header{{Key: "a"}, {Key: "a", Value: "b"}}[:h.IntN(3)]}
		if len(b.Records) > 0 && h.IntN(4) == 0 {
			r.Time = []int64{-1, r.Time - 3_600_000}[h.IntN(2)]
		}
		if h.IntN(4) > 0 {
			b.Records = append(b.Records, r)
		}
	}
	return b
}

func (h *history) write(t *testing.T, w **writer.Writer) {
	var err error
	if *w == nil {
		o := h.Options
		o.Store = crashing{h.Store, h.Uint64()}
		*w, err = writer.Open(t.Context(), o)
	}
	if err == nil && h.IntN(2) == 0 {
		err = (*w).Checkpoint(t.Context())
	} else if err == nil {
		_, err = (*w).Copy(t.Context())
	}
	if synctest.Wait(); err != nil {
		*w = nil
	}
	head := h.Head(t) // the backup is readable at every moment
	for _, topic := range head.Topics {
		for _, err := range h.Archive.Segments(t.Context(), topic, topic.FirstSegment, topic.NextSegment) {
			if err != nil || len(head.Incidents) > 0 {
				t.Fatalf("checkpoint %d: got %v and the incidents %v", head.Number, err, head.Incidents)
			}
		}
	}
}

// check kills the restore after random requests, and loses some responses.
func (h *history) check(t *testing.T, s snapshot) {
	target := backuptest.NewCluster("target")
	for attempt := 0; ; attempt++ {
		ctx, kill := context.WithCancel(t.Context())
		left := h.IntN(30 + 20*attempt)
		target.After = func(r kmsg.Request) error {
			if _, last := r.(*kmsg.DeleteGroupsRequest); !last && left == 0 {
				kill()
			}
			if left--; r.Key() == int16(kmsg.Produce) && left%5 == 0 {
				return errCrash
			}
			return ctx.Err()
		}
		now := h.Now
		_, err := run(ctx, restore.Request{
			Archive: h.Archive, Head: h.Head(t), Client: target.Client(), Topics: []string{s.topic}, Rename: map[string]string{s.topic: "new"}, At: s.at,
			Now: func() time.Time { now = now.Add(3 * time.Second); return now },
		})
		killed := ctx.Err() != nil
		if kill(); err == nil {
			break
		} else if !killed {
			t.Fatalf("%s at %v, attempt %d: %v", s.topic, s.at, attempt, err)
		}
	}
	if got := target.Topics["new"].Contents(); !maps.EqualFunc(got, s.contents, slices.Equal) {
		t.Fatalf("%s at %v:\ngot  %q\nwant %q", s.topic, s.at, got, s.contents)
	}
	if got, want := target.Topics["new"].Settings, h.Topics[s.topic].Settings; !maps.Equal(got, want) {
		t.Errorf("%s has the settings %v, want %v", s.topic, got, want)
	}
}
