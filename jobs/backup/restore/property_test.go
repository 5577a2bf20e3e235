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
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/backuptest"
	"weir/jobs/backup/restore"
	"weir/jobs/backup/store"
	"weir/jobs/backup/writer"
	"weir/jobs/fetch/fetchtest"
)

var seeds = flag.Uint64("seeds", 28, "number of random histories")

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

// history is a random workload with two competing writers, long transactions, and a clock that can jump and return.
type history struct {
	*backuptest.Backup
	*rand.Rand
	writers [2]*writer.Writer
	// The checkpoints after wrongFrom and before wrongUntil can have a wrong time.
	wrongFrom, wrongUntil time.Time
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
				h.Create("table", 2, map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "99999999999"})
				h.Checkpoint(t)
				var snapshots []snapshot
				jumpAt, jump := h.IntN(120), []time.Duration{0, 0, 5 * time.Minute, 9000 * time.Hour, -5 * time.Minute, -9000 * time.Hour}[h.IntN(6)]
				for i := range 150 {
					if jump != 0 && i == jumpAt {
						h.wrongFrom, h.Skew = h.Head(t).In(archive.Active, "log").ObservedAt, jump
					} else if jump != 0 && i == jumpAt+20 {
						h.Skew = 0
						h.settle(t)
						h.wrongUntil = h.Now
					}
					topic := []string{"log", "table"}[h.IntN(2)]
					if h.step(t, topic); i%15 == 14 {
						h.Sleep(100 * time.Millisecond)
						snapshots = append(snapshots, snapshot{topic, h.Now, h.Topics[topic].Contents()})
					}
				}
				h.Sleep(time.Second)
				for _, log := range slices.Concat(h.Topics["log"].Partitions, h.Topics["table"].Partitions) {
					log.EndTransaction(0, h.Now.UnixMilli(), false)
					log.EndTransaction(1, h.Now.UnixMilli(), true)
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
	case n < 15:
		log.Write(h.batch(log.End, name == "table"))
	case n < 40:
		log.Append(h.batch(log.End, name == "table"), h.IntN(2) == 0)
	case n < 55:
		h.Commit(name, archive.GroupOffset{Group: fmt.Sprint("g", h.IntN(2)), Partition: int32(p), Offset: h.Int64N(log.End + 1), Metadata: fmt.Sprint(n)})
	case n < 57:
		topic.Partitions = append(topic.Partitions, new(backuptest.Log))
	case n < 61 && name == "log":
		h.settle(t)
		log.Start += h.Int64N(log.Stable() - log.Start + 1)
		h.settle(t)
	default:
		h.write(t, &h.writers[h.IntN(8)/7])
	}
}

// batch can have gaps as compaction leaves them: before it, in it and at its end. It can be empty.
func (h *history) batch(end int64, compacted bool) fetchtest.Batch {
	field := func() []byte { return [][]byte{nil, {}, fmt.Append(nil, h.Int())}[min(2, h.IntN(6))] }
	b := fetchtest.Batch{First: end, FirstTime: h.Now.UnixMilli(), LatestTime: h.Now.UnixMilli(), Producer: h.Int64N(2)}
	if compacted {
		b.First += h.Int64N(2)
	}
	b.Last, b.Attributes = b.First+h.Int64N(5), int16(h.IntN(2)*fetchtest.Transactional|h.IntN(2)*fetchtest.LogAppendTime)
	if h.IntN(12) == 0 {
		b.Attributes |= int16(1 + h.IntN(4))
	}
	for offset := b.First; offset <= b.Last; offset++ {
		r := fetchtest.Record{Offset: offset, Time: b.FirstTime, Key: field(), Value: field(), Headers: []fetchtest.Header{{Key: "a"}, {Key: "a", Value: "b"}}[:h.IntN(3)]}
		if len(b.Records) > 0 && h.IntN(4) == 0 {
			r.Time = []int64{-1, r.Time - 3_600_000}[h.IntN(2)]
		}
		if !compacted || h.IntN(4) > 0 {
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
		left, lost := h.IntN(30+20*attempt), rand.New(rand.NewPCG(h.Uint64(), 0))
		target.After = func(r kmsg.Request) error {
			if _, last := r.(*kmsg.DeleteGroupsRequest); !last && left == 0 {
				kill()
			}
			if left--; r.Key() == int16(kmsg.Produce) && lost.IntN(5) == 0 {
				target.Topics["new"].Partitions[0].ExpireProducers()
				return errCrash
			}
			return ctx.Err()
		}
		now := h.Now
		plan, err := run(ctx, restore.Request{
			Archive: h.Archive, Head: h.Head(t), Client: target.Client(), Topics: []string{s.topic}, Rename: map[string]string{s.topic: "new"}, At: s.at, AcceptDataLoss: true,
			Now: func() time.Time { now = now.Add(3 * time.Second); return now },
		})
		killed := ctx.Err() != nil
		if kill(); err == nil {
			if !h.comparable(t, s, plan[0].Losses) {
				return
			}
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

// comparable fails on a loss that the history does not explain, and reports whether the restore must equal the snapshot. The gaps
// in the table were never records, so they change nothing.
func (h *history) comparable(t *testing.T, s snapshot, losses []restore.Loss) bool {
	for _, l := range losses {
		if strings.Contains(l.Cause, "clock") && !s.at.Before(h.wrongFrom) && s.at.Before(h.wrongUntil) {
			return false
		} else if s.topic != "table" || !strings.Contains(l.Cause, "compaction") {
			t.Fatalf("%s at %v: %s", s.topic, s.at, l.Cause)
		}
	}
	return true
}
