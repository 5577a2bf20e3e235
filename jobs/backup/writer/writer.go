// Package writer copies topics into a backup.
//
// A writer has no state of its own. Every object has the next number of its sequence and is created only if that number is free,
// so after a crash, a failed write or a conflict with another writer, a new writer continues from what is stored.
//
// A record expires relative to its deletion in Kafka, because expiring by age would drop records that the topic still has. A
// compacted topic is copied again, because compacting the backup would need memory for every key. Offset commits are copied
// from __consumer_offsets, because polling gives a group's position only at each checkpoint.
//
// The writer records evidence of loss, such as a fetch that skips offsets, and a restore refuses on it. A rule based on lag
// would refuse after every pause.
//
// This package is not part of weir's public API.
package writer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/backup/client"
	"weir/jobs/backup/store"
)

const (
	// leaseIntervals is the number of intervals for which a checkpoint keeps other writers waiting. The lease only keeps two
	// writers from taking turns; the integrity of the backup does not depend on it.
	leaseIntervals = 3
	maxIncidents   = 20
)

// Options configures a writer.
type Options struct {
	Store  store.Store
	Client *client.Client
	// Machine identifies the writer.
	Machine  string
	Patterns []string
	Exclude  []string
	// Interval is the time between checkpoints. Keep is how far back a restore can go, or 0 for no limit.
	Interval, Keep time.Duration
	// BufferBytes is the amount of batches at which segments are written before the next checkpoint.
	BufferBytes int
	Now         func() time.Time
	Steady      *SteadyClock
	Rand        *rand.Rand
	Log         *slog.Logger
}

// Writer writes one backup. It is not safe for concurrent use. After an error, it must be replaced by a new one.
type Writer struct {
	Options
	archive archive.Archive
	matches func(topic string) bool
	// state is the next checkpoint, except that it still has the number of the last one. It includes the buffered batches.
	state    *archive.Checkpoint
	metadata *client.Metadata
	copier
	maintenance
	// problem is the first error from Kafka during the last checkpoint.
	problem error
	// skew is the difference between the machine's clock and the steady clock, when they were last read.
	skew time.Duration
}

// Open continues the backup in the store, or starts one.
func Open(ctx context.Context, o Options) (w *Writer, err error) {
	w = &Writer{Options: o, archive: archive.Archive{Store: o.Store}, copier: newCopier(o.Client)}
	if w.matches, err = archive.Matcher(o.Patterns, o.Exclude...); err != nil {
		return nil, err
	}
	if w.metadata, err = o.Client.Metadata(ctx); err != nil {
		return nil, err
	}
	if err := w.load(ctx); err != nil {
		return nil, err
	}
	w.startClock()
	_ = w.deleteGarbage(ctx) // a full destination never reaches the maintenance, which also reports any error
	if err := store.CheckExclusive(ctx, o.Store); err != nil {
		return nil, err
	}
	for _, t := range w.live() {
		if err := w.adoptSegments(ctx, t); err != nil {
			return nil, err
		}
	}
	if known := len(w.state.Garbage); w.expire(ctx) == nil && len(w.state.Garbage) > known { // a checkpoint may fit although no segment does
		return w, w.commit(ctx, leaseIntervals)
	}
	return w, nil
}

func (w *Writer) load(ctx context.Context) error {
	head, damaged, err := w.archive.Head(ctx)
	switch {
	case errors.Is(err, archive.ErrEmpty):
		w.state = &archive.Checkpoint{Oldest: 1, ClusterID: w.metadata.ClusterID}
		if names, err := w.Store.List(ctx, "topics"); err != nil || len(names) > 0 {
			return cmp.Or(err, errors.New("the destination has topics but no checkpoint; choose another destination"))
		}
		return nil
	case err != nil:
		return err
	case head.ClusterID != w.metadata.ClusterID: // every topic would count as deleted, and expire
		return fmt.Errorf("the destination holds a backup of another cluster, %q; it can be restored, but this cluster needs another destination", head.ClusterID)
	case head.Writer != w.Machine && w.Now().Before(head.LeaseUntil):
		return fmt.Errorf("the service on machine %q is writing to this destination", head.Writer)
	}
	w.state = head
	for _, err := range damaged {
		w.state.Number++
		w.incident("%v", err)
	}
	return nil
}

// adoptSegments continues after the segments that were written since the last checkpoint.
func (w *Writer) adoptSegments(ctx context.Context, t *archive.Topic) error {
	for ; ; t.NextSegment++ {
		switch s, err := w.archive.Segment(ctx, t, t.NextSegment); {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case archive.IsDamaged(err):
			w.damaged(t, t.NextSegment, err)
		case err != nil:
			return err
		default:
			for _, gap := range s.Gaps {
				if gap.Until > archive.At(t.Next, int(gap.Partition)) {
					w.reportGap(t, gap)
				}
			}
			s.Gaps = slices.DeleteFunc(s.Gaps, func(g archive.Gap) bool { return copied(t.Progress, g) })
			t.Progress = s.Progress
			grow(t, max(len(t.Next), len(t.First)))
		}
	}
}

// copied reports whether a copy has passed the offsets of a gap without missing any. Aborted records need no segment, so a writer that
// was replaced before they were passed can still write the next segment, and lists them as a gap once Kafka has deleted them.
func copied(p archive.Progress, g archive.Gap) bool {
	return g.Until <= archive.At(p.Next, int(g.Partition)) && !slices.ContainsFunc(p.Gaps, func(known archive.Gap) bool {
		return known.Partition == g.Partition && known.From < g.Until && g.From < known.Until
	})
}

// Checkpoint stores everything that has been copied, with the current settings and group offsets.
func (w *Writer) Checkpoint(ctx context.Context) error {
	known := len(w.state.Topics)
	if err := w.observe(ctx); err != nil {
		return err
	}
	if len(w.state.Topics) > known { // no segment may exist before a checkpoint lists its generation
		if err := w.commit(ctx, leaseIntervals); err != nil {
			return err
		}
	}
	// Without a lag, this copies the records and commits that the observation refers to.
	for busy, end := true, w.Now().Add(w.Interval/10); busy; busy = busy && w.Now().Before(end) {
		pause, err := w.Copy(ctx)
		if err != nil {
			return err
		}
		busy = pause == 0
	}
	w.problem = cmp.Or(w.problem, w.fetchErr)
	w.promote()
	if err := w.commit(ctx, leaseIntervals); err != nil {
		return err
	}
	w.maintain(ctx)
	return nil
}

// Close stores the buffered batches, and lets another writer continue immediately.
func (w *Writer) Close(ctx context.Context) error { return w.commit(ctx, 0) }

func (w *Writer) commit(ctx context.Context, lease time.Duration) error {
	if err := cmp.Or(w.flush(ctx, 0), w.awaitUploads()); err != nil {
		return err
	}
	c := w.state
	if c.Number > 0 { // otherwise, an emptied or unmounted destination would get checkpoints without their segments
		if _, err := w.archive.Checkpoint(ctx, c.Number); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the destination has lost the last checkpoint: %w", err)
		}
	}
	c.Number, c.Writer = c.Number+1, w.Machine
	w.stamp(c)
	c.LeaseUntil = w.now().Add(lease * w.Interval)
	key := archive.Key(archive.Checkpoints, c.Number)
	data, err := archive.Append(nil, key, c)
	if err != nil {
		return err
	}
	if err = w.create(ctx, key, data); err == nil {
		w.Steady.continues = c.SteadyTime
	}
	return err
}

func (w *Writer) create(ctx context.Context, key string, data []byte) error {
	err := w.Store.Create(ctx, key, data)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("another writer has created object %s", key)
	}
	return err
}

// Status describes a backup.
type Status struct {
	// CompleteAt is the time up to which all topics are stored, and IncidentAt the time of the last loss or damage.
	CompleteAt, IncidentAt time.Time
	Topics, Bytes          int64
	// Problem explains why a part of the cluster could not be copied.
	Problem error
}

// Status is valid directly after Checkpoint, when nothing is buffered.
func (w *Writer) Status() Status {
	s := Status{Problem: w.problem}
	s.CompleteAt, _ = w.state.CompleteAt()
	for _, t := range w.state.Topics {
		if s.Bytes += t.Bytes - t.ExpiredBytes; t.State == archive.Active && t.Name != archive.OffsetsTopic {
			s.Topics++
		}
	}
	for _, i := range w.state.Incidents {
		s.IncidentAt = i.Time
	}
	return s
}

func (w *Writer) incident(format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	w.Log.Error(message)
	all := append(w.state.Incidents, archive.Incident{Time: w.now(), Message: message})
	w.state.Incidents = all[max(0, len(all)-maxIncidents):]
}

func (w *Writer) live() []*archive.Topic {
	return slices.DeleteFunc(slices.Clone(w.state.Topics), func(t *archive.Topic) bool { return !t.Live() })
}

// now has the precision of Kafka's timestamps.
func (w *Writer) now() time.Time { return w.Now().UTC().Truncate(time.Millisecond) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
