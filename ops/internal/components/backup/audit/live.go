package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
	"weir/provision/kafka/data/logcompare"
)

// chunkRecords is the number of records after which no more batches are decoded at once.
const chunkRecords = 10_000

// comparison compares one segment after another with the same offsets in the cluster. Comparing whole partitions would read each
// segment once for every partition. A nil comparison does nothing.
type comparison struct {
	stored *archive.Topic
	live   *client.Topic
	seed   maphash.Seed
	// next holds the offset at which each partition continues.
	next []int64

	// mu guards the rest, because package logcompare reads ahead.
	mu      sync.Mutex
	fetcher client.Fetcher
	decoder fetch.Decoder
}

func newComparison(c *client.Client, stored *archive.Topic, live *client.Topic) *comparison {
	if live == nil || live.ID() != stored.ID || !stored.Live() || stored.Name == archive.OffsetsTopic {
		return nil
	}
	return &comparison{stored: stored, live: live, seed: maphash.MakeSeed(), next: slices.Clone(stored.Start), fetcher: client.Fetcher{Client: c}}
}

func (c *comparison) compare(ctx context.Context, s *archive.Segment, result *Topic) error {
	for p := 0; c != nil && p < min(len(c.next), len(s.Next)); {
		if c.next[p] >= s.Next[p] {
			p++
			continue
		}
		err := c.comparePartition(ctx, p, s, result)
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			err = c.skipDeleted(ctx, p, result)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// skipDeleted continues at the log start, if retention has advanced it.
func (c *comparison) skipDeleted(ctx context.Context, p int, result *Topic) error {
	start, err := c.fetcher.Client.TopicOffsets(ctx, client.LogStart, c.live.Name)
	if err == nil && archive.At(start, p) <= c.next[p] {
		c.differs(p, result, "the cluster has lost records after offset %d", c.next[p])
	}
	for i := range c.next {
		c.next[i] = max(c.next[i], archive.At(start, i))
	}
	return err
}

// differs reports the first difference in a partition, and skips the rest.
func (c *comparison) differs(p int, result *Topic, format string, offset int64) {
	result.Problems, c.next[p] = append(result.Problems, fmt.Sprintf("partition %d: "+format, p, offset)), math.MaxInt64
}

func (c *comparison) comparePartition(ctx context.Context, p int, s *archive.Segment, result *Topic) error {
	from, until := c.next[p], s.Next[p]
	live := &window{comparison: c, base: from, load: func(ctx context.Context, offset int64) ([]byte, int64, error) {
		response, err := c.fetcher.FetchOne(ctx, c.live, int32(p), offset, max(len(s.Batches[p]), 64<<10))
		if err != nil {
			return nil, 0, err
		}
		raw, err := fetch.Committed(response, offset)
		if err == nil && raw.Next == offset {
			err = fmt.Errorf("partition %d has no readable record at offset %d", p, offset)
		}
		return bytes.Join(raw.Batches, nil), raw.Next, err
	}}
	stored := &window{comparison: c, base: from, load: func(context.Context, int64) ([]byte, int64, error) { return s.Batches[p], until, nil }}
	// The backup of a compacted topic also has the overwritten values.
	o := logcompare.Options{Required: math.MaxInt64, Shared: c.stored.Compacted()}
	r, err := logcompare.Compare(ctx, logcompare.Range{Log: live, End: until - from}, logcompare.Range{Log: stored, End: until - from}, o)
	switch {
	case err != nil:
		return err
	case r.Missing != nil:
		c.differs(p, result, "the backup lacks the record at offset %d", from+r.Missing.Offset)
	case r.Extra != nil:
		c.differs(p, result, "the cluster lacks the record at offset %d", from+r.Extra.Offset)
	default:
		c.next[p] = until
	}
	result.Compared += r.Records
	return nil
}

// window is a log that is read once, in order. Its offsets are relative to base, because package logcompare tolerates additional
// records before a range that does not start at 0.
type window struct {
	*comparison
	base int64
	// load returns the batches from an offset, and the offset after them.
	load    func(ctx context.Context, offset int64) (batches []byte, end int64, _ error)
	batches []byte
	end     int64
}

func (w *window) Read(ctx context.Context, from, until int64) (all []logcompare.Record, next int64, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.batches) == 0 {
		w.batches, w.end, err = w.load(ctx, w.base+from)
	}
	for err == nil && len(w.batches) > 0 {
		if len(all) >= chunkRecords {
			return all, all[len(all)-1].Offset + 1, nil
		}
		var records fetch.Cursor
		for records, w.batches, err = w.decoder.Next(w.batches); records.Next(); {
			if r := w.summarize(&records.Record); r.Offset >= from && r.Offset < until {
				all = append(all, r)
			}
		}
		err = errors.Join(err, records.Err())
	}
	return all, w.end - w.base, err
}

func (w *window) summarize(r *fetch.Record) logcompare.Record {
	content := struct {
		offset              int64
		key, value, headers uint64
		nullKey, nullValue  bool
	}{r.Offset, maphash.Bytes(w.seed, r.Key), maphash.Bytes(w.seed, r.Value), maphash.Bytes(w.seed, r.EncodedHeaders()), r.Key == nil, r.Value == nil}
	return logcompare.Record{Offset: r.Offset - w.base, Time: r.Time, Content: maphash.Comparable(w.seed, content)}
}

// OffsetAt and End are needed only for options that the comparison does not use.
func (*window) OffsetAt(context.Context, int64) (int64, error) { return 0, errors.ErrUnsupported }
func (*window) End(context.Context) (int64, error)             { return 0, errors.ErrUnsupported }
