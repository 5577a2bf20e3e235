package writer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
)

const (
	// pollInterval is the pause between fetches without a lag. The deletion of a topic can lose the records of one pause.
	pollInterval = 250 * time.Millisecond
	// refreshInterval limits the metadata requests while fetches fail.
	refreshInterval = time.Second
	// maxRequests is the number of concurrent requests to the store.
	maxRequests = 16
	// pageBytes is small, because every partition can have a partly filled page.
	pageBytes = 4 << 10
)

// copier holds the batches on their way from Kafka to the store.
type copier struct {
	fetcher client.Fetcher
	decoder fetch.Decoder
	buffers map[*archive.Topic]*buffer
	// freePages and objects are reused, because page faults on new memory would dominate the CPU time.
	freePages [][]byte
	objects   []byte
	// uploads receives the result of the running uploads. It is nil if there are none.
	uploads chan error
	// fetchErr is the first error of the last fetch.
	fetchErr    error
	refreshedAt time.Time
}

func newCopier(c *client.Client) copier {
	return copier{fetcher: client.Fetcher{Client: c}, buffers: map[*archive.Topic]*buffer{}}
}

// buffer holds the next segment of a generation.
type buffer struct {
	partitions []partition
	bytes      int
}

type partition struct {
	// pages holds the concatenated batches.
	pages [][]byte
	// Once the copy reaches the high watermark target, it is complete up to targetAt.
	target               int64
	targetAt, completeAt time.Time
	fetchedAt            time.Time
	// catchingUp is true if the last fetch ended before the last stable offset.
	catchingUp bool
	// rejected is true if the leader's log does not continue the copy.
	rejected bool
}

func (w *Writer) buffer(t *archive.Topic) *buffer {
	if w.buffers[t] == nil {
		w.buffers[t] = new(buffer)
	}
	b := w.buffers[t]
	for len(b.partitions) < len(t.Next) {
		b.partitions = append(b.partitions, partition{completeAt: t.CompleteAt, fetchedAt: t.SeenAt})
	}
	return b
}

// Copy fetches once from all partitions, and returns how long to wait before the next call. It returns only errors of the store.
func (w *Writer) Copy(ctx context.Context) (pause time.Duration, _ error) {
	if w.fetchErr != nil && w.Now().Sub(w.refreshedAt) >= refreshInterval {
		w.Client.SwitchBroker()
		_ = w.refresh(ctx) // the fetch reports unreachable brokers
	}
	w.fetchErr, pause = nil, pollInterval
	for _, state := range []archive.State{archive.Active, archive.Recopying} { // a request can have each partition only once
		topics := slices.DeleteFunc(w.live(), func(t *archive.Topic) bool { return t.State != state || w.source(t) == nil })
		if len(topics) > 0 && w.fetch(ctx, topics) {
			pause = 0
		}
		if w.buffered() >= w.BufferBytes {
			if err := w.flush(ctx, w.BufferBytes/2); err != nil {
				return 0, err
			}
		}
	}
	return max(pause, min(w.fetcher.Throttle, w.Interval)), nil
}

// source returns the topic that a generation copies, or nil if it no longer exists.
func (w *Writer) source(t *archive.Topic) *client.Topic {
	if source := w.metadata.Topics[t.Name]; source != nil && source.ID() == t.ID {
		return source
	}
	return nil
}

// fetch reports whether it made progress and left a lag. The order is random, so that no partition starves.
func (w *Writer) fetch(ctx context.Context, topics []*archive.Topic) (more bool) {
	w.Rand.Shuffle(len(topics), func(i, j int) { topics[i], topics[j] = topics[j], topics[i] })
	var reads []*client.Read
	for _, t := range topics {
		source := w.source(t)
		grow(t, len(source.Leaders))
		for _, p := range w.Rand.Perm(len(t.Next)) {
			reads = append(reads, &client.Read{Topic: source, Partition: int32(p), Offset: t.Next[p], Epoch: t.Epochs[p]})
		}
	}
	at, _ := w.readClocks()
	advanced, lagging := false, false
	w.fetcher.Fetch(ctx, w.BufferBytes/2, reads...)
	for _, t := range topics {
		wasEmpty := archive.Progress{Next: t.Start}.Reached(t.Next) && t.Reached(t.End)
		for _, r := range reads[:len(t.Next)] {
			if err := w.receive(t, r, at); err != nil {
				w.fetchErr = cmp.Or(w.fetchErr, fmt.Errorf("read %s-%d: %w", t.Name, r.Partition, err))
			} else if next := t.Next[r.Partition]; r.Response != nil {
				advanced, lagging = advanced || next > r.Offset, lagging || next < r.Response.LastStableOffset
			}
		}
		if wasEmpty && !(archive.Progress{Next: t.Start}).Reached(t.Next) { // the settings reveal a restore, even if it is abandoned before the next checkpoint
			updateSettings(t, w.Client.Settings(ctx, t.Name)[t.Name])
		}
		reads = reads[len(t.Next):]
		t.CompleteAt = slices.MinFunc(w.buffer(t).partitions, func(a, b partition) int { return a.completeAt.Compare(b.completeAt) }).completeAt
	}
	return advanced && lagging
}

// receive buffers the response to a fetch that was sent at the given time.
func (w *Writer) receive(t *archive.Topic, r *client.Read, at time.Time) error {
	b := w.buffer(t)
	p := &b.partitions[r.Partition]
	if p.rejected = errors.Is(r.Err, sarama.ErrOffsetOutOfRange) || r.Response != nil && r.Response.DivergingEpoch.Epoch >= 0; p.rejected {
		return sarama.ErrOffsetOutOfRange
	} else if r.Response == nil {
		return r.Err
	}
	raw, err := fetch.Committed(r.Response, r.Offset)
	if err != nil {
		return err
	}
	if raw.Compacted {
		w.recordCompaction(t, r, raw)
	}
	if t.Name == archive.OffsetsTopic {
		raw.Batches = slices.DeleteFunc(raw.Batches, w.unrelated)
	}
	for _, data := range raw.Batches {
		p.pages, b.bytes, t.Bytes = w.appendPages(p.pages, data), b.bytes+len(data), t.Bytes+int64(len(data))
	}
	if t.SeenAt, p.fetchedAt = at, at; raw.Next > r.Offset {
		t.Next[r.Partition], t.Epochs[r.Partition] = raw.Next, raw.LeaderEpoch
	}
	p.catchingUp = raw.Next < r.Response.LastStableOffset
	p.advance(raw.Next, r.Response.HighWatermark, at)
	return nil
}

func (c *copier) appendPages(pages [][]byte, data []byte) [][]byte {
	for len(data) > 0 {
		if len(pages) == 0 || len(pages[len(pages)-1]) == pageBytes {
			pages = append(pages, c.emptyPage())
		}
		last := &pages[len(pages)-1]
		n := min(len(data), pageBytes-len(*last))
		*last, data = append(*last, data[:n]...), data[n:]
	}
	return pages
}

func (c *copier) emptyPage() (page []byte) {
	last := len(c.freePages) - 1
	if last < 0 {
		return make([]byte, 0, pageBytes)
	}
	page, c.freePages = c.freePages[last], c.freePages[:last]
	return page[:0]
}

// advance measures against the high watermark, because an open transaction also holds back the acknowledged records after it.
func (p *partition) advance(next, highWatermark int64, at time.Time) {
	if next >= p.target {
		p.completeAt, p.target, p.targetAt = later(p.completeAt, p.targetAt), highWatermark, at
	}
	if next >= highWatermark {
		p.completeAt = at
	}
}

// unrelated reports whether a batch of the offsets topic is neither a marker nor a commit for a topic of the backup.
func (w *Writer) unrelated(batch []byte) bool {
	for b := range fetch.Batches(batch) {
		if b.Control {
			return false
		}
	}
	records, _, err := w.decoder.Next(batch)
	for previous := ""; records.Next(); {
		if key, ok := archive.CommitKey(&records.Record); ok && key.Topic != previous {
			if previous = key.Topic; w.matches(key.Topic) {
				return false
			}
		}
	}
	return err == nil && records.Err() == nil
}

func (w *Writer) buffered() (bytes int) {
	for _, b := range w.buffers {
		bytes += b.bytes
	}
	return bytes
}

// flush starts to upload the largest buffers, until at most leave bytes remain. It first waits for the previous uploads, so that
// a sequence never has a hole.
func (w *Writer) flush(ctx context.Context, leave int) error {
	if err := w.awaitUploads(); err != nil {
		return err
	}
	topics := slices.SortedStableFunc(slices.Values(w.state.Topics), func(a, b *archive.Topic) int { return w.buffer(b).bytes - w.buffer(a).bytes })
	var keys []string
	var objects [][]byte
	w.objects = slices.Grow(w.objects[:0], w.buffered()+w.buffered()/8) // with room for the documents
	for left := w.buffered(); left > leave; topics = topics[1:] {
		left -= w.buffer(topics[0]).bytes
		key, data, err := w.seal(topics[0])
		if err != nil {
			return err
		}
		keys, objects = append(keys, key), append(objects, data)
	}
	done := make(chan error, 1)
	w.uploads = done
	go func() {
		done <- concurrently(len(keys), func(i int) error { return w.create(ctx, keys[i], objects[i]) })
	}()
	return nil
}

// seal empties a generation's buffer into its next segment, which is valid until the next flush.
func (w *Writer) seal(t *archive.Topic) (key string, data []byte, err error) {
	b, s := w.buffer(t), archive.Segment{Progress: t.Progress, Sizes: make([]int, len(t.Next))}
	var payload [][]byte
	for i := range b.partitions {
		for _, data := range b.partitions[i].pages {
			payload, s.Sizes[i] = append(payload, data), s.Sizes[i]+len(data)
		}
		b.partitions[i].pages = nil
	}
	key = archive.Key(t.Sequence(), t.NextSegment)
	b.bytes, t.NextSegment = 0, t.NextSegment+1
	start := len(w.objects)
	if w.objects, err = archive.Append(w.objects, key, s, payload...); err != nil {
		return "", nil, err
	}
	w.freePages = append(w.freePages, payload...)
	return key, w.objects[start:], nil
}

func (w *Writer) awaitUploads() error {
	if w.uploads == nil {
		return nil
	}
	defer func() { w.uploads = nil }()
	return <-w.uploads
}

// concurrently calls do for 0 to n-1, and starts no more calls after an error.
func concurrently(n int, do func(i int) error) error {
	g, failed := errgroup.WithContext(context.Background())
	g.SetLimit(maxRequests)
	for i := 0; i < n && failed.Err() == nil; i++ {
		g.Go(func() error { return do(i) })
	}
	return g.Wait()
}
