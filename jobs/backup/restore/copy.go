package restore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/fetch"
)

const (
	// maxWorkers is the number of partitions that are written concurrently, each with one batch in flight.
	maxWorkers = 16
	// saveInterval is about the amount of work that a resumed restore reads again.
	saveInterval = 5 * time.Second
)

var errModified = refuse("stop its producers, and restore it under another name or delete it first (docs/backups.md#resume-a-restore)",
	"the topic's records differ from what this restore has written; another client, a change of its settings or a broker's failure can cause this")

// topicCopy writes the records of one topic.
type topicCopy struct {
	client     *client.Client
	topic      *Topic
	target     atomic.Pointer[client.Topic]
	partitions []*partitionCopy
}

type partitionCopy struct {
	id int32
	position
	from, until int64
	// written is the end of the records that earlier attempts have written.
	written int64
	// waiting holds the group offsets that the copy has not reached, in ascending order.
	waiting, translated []archive.GroupOffset
	// unsaved is true once the partition has state that the marker lacks: a translated offset, or its end.
	unsaved bool
}

// worker holds the memory for writing one partition.
type worker struct {
	decoder  fetch.Decoder
	batch    builder
	checksum checksum
}

func (r Request) copy(ctx context.Context, t *Topic, progress func(done float64)) (*topicCopy, error) {
	c, err := r.newCopy(ctx, t)
	if err != nil {
		return nil, err
	}
	workers := make(chan *worker, maxWorkers)
	for range min(maxWorkers, t.Partitions) {
		workers <- new(worker)
	}
	progress(0)
	savedAt, damaged := r.Now(), 0
	for s, err := range r.Archive.Segments(ctx, t.point.source, t.marker.Segment, t.point.source.NextSegment) {
		switch {
		case archive.IsDamaged(err) && !r.SkipDamaged:
			return nil, refuse(repairBackup+", or add --skip-damaged to omit the object's records", "%v", err)
		case archive.IsDamaged(err) && damaged < archive.MaxDamaged:
			t.point.lose(damage, repairBackup, "%v", err)
			t.warn("records are missing, because %v", err)
			t.Losses, damaged = t.point.losses, damaged+1
			continue
		case err == nil:
			t.point.uncommitted.remove(s)
			err = c.writeSegment(ctx, s, workers)
		}
		if err == nil && damaged == 0 && r.Now().Sub(savedAt) >= saveInterval {
			savedAt, err = r.Now(), c.save(ctx, s.Number+1)
		}
		if err != nil {
			return nil, err
		}
		left := c.count(s.Next)
		if progress(1 - float64(left)/float64(max(1, t.Offsets))); left == 0 {
			break
		}
	}
	c.count(nil)
	return c, r.checkBounds(ctx, c)
}

func (r Request) newCopy(ctx context.Context, t *Topic) (*topicCopy, error) {
	c, source := &topicCopy{client: r.Client, topic: t}, t.point
	written, err := client.Retry(ctx, func() ([]int64, error) { return c.replicatedEnds(ctx) })
	if err != nil {
		return nil, err
	} else if len(t.marker.positions) != t.Partitions || len(written) < t.Partitions {
		return nil, errModified
	}
	for i, at := range t.marker.positions {
		c.partitions = append(c.partitions, &partitionCopy{id: int32(i), position: at, from: source.from[i], until: source.until[i], written: written[i]})
	}
	slices.SortFunc(source.Groups, func(a, b archive.GroupOffset) int { return cmp.Compare(a.Offset, b.Offset) })
	for _, o := range source.Groups {
		c.partitions[o.Partition].waiting = append(c.partitions[o.Partition].waiting, o)
	}
	for _, p := range c.partitions {
		p.translate(p.from, p.Base)
		p.unsaved = false // every attempt repeats this translation
	}
	return c, nil
}

// count updates the number of restored records, and returns the number of source offsets that are left after next.
func (c *topicCopy) count(next []int64) (left int64) {
	c.topic.Records = 0
	for i, p := range c.partitions {
		c.topic.Records, left = c.topic.Records+p.Next-p.Base, left+max(0, p.until-max(p.from, archive.At(next, i)))
	}
	return left
}

func (c *topicCopy) positions() (all []position) {
	for _, p := range c.partitions {
		all = append(all, p.position)
	}
	return all
}

// save records that the segments before next are done, unless a resumed restore would need them.
func (c *topicCopy) save(ctx context.Context, next int64) error {
	if slices.ContainsFunc(c.partitions, func(p *partitionCopy) bool { return p.unsaved }) {
		return nil
	}
	c.topic.marker.Segment, c.topic.marker.positions = next, c.positions()
	return c.topic.marker.save(ctx, c.client, c.topic.Target)
}

// checkBounds verifies that the topic has exactly the restored offsets.
func (r Request) checkBounds(ctx context.Context, c *topicCopy) error {
	start, end, err := r.bounds(ctx, c.topic)
	for i, p := range c.partitions {
		if err == nil && (archive.At(start, i) != p.Base || archive.At(end, i) != p.Next) {
			return errModified
		}
	}
	return err
}

func (c *topicCopy) writeSegment(ctx context.Context, s *archive.Segment, workers chan *worker) error {
	g, ctx := errgroup.WithContext(ctx)
	for i, batches := range s.Batches[:min(len(s.Batches), len(c.partitions))] {
		if len(batches) == 0 {
			continue
		}
		w := <-workers
		g.Go(func() error {
			defer func() { w.batch.reset(); workers <- w }()
			return c.writePartition(ctx, c.partitions[i], batches, w)
		})
	}
	return g.Wait()
}

// errEnd stops the decoding at the end of a partition.
var errEnd = errors.New("end of the partition")

// writePartition ends its last batch with the segment, so that the batches do not depend on where an attempt started.
func (c *topicCopy) writePartition(ctx context.Context, p *partitionCopy, batches []byte, w *worker) error {
	err := w.decoder.Each(batches, func(r *fetch.Record, codec int16) error {
		switch {
		case r.Offset < max(p.from, p.Source): // a segment that was damaged for a while overlaps with the next
			return nil
		case r.Offset >= p.until:
			return errEnd
		case c.topic.point.later(int(p.id), r.Offset, r.Time):
			p.until, p.unsaved = r.Offset, true
			return errEnd
		case !w.batch.fits(r):
			if err := c.send(ctx, p, &w.batch); err != nil {
				return err
			}
		}
		p.translate(r.Offset, p.Next+int64(w.batch.count))
		p.Source, p.Checksum = r.Offset+1, w.checksum.add(p.Checksum, r)
		if w.batch.add(r, codec); r.Time >= 0 {
			p.Oldest = min(p.Oldest, r.Time)
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnd) {
		return err
	}
	return c.send(ctx, p, &w.batch)
}

// translate maps the waiting group offsets up to source to target. A group in a gap continues at the record after it.
func (p *partitionCopy) translate(source, target int64) {
	for ; len(p.waiting) > 0 && p.waiting[0].Offset <= source; p.waiting = p.waiting[1:] {
		o := p.waiting[0]
		o.Offset = target
		p.translated, p.unsaved = append(p.translated, o), true
	}
}
