package backuptest

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

// Doubt is a reason why a backup cannot tell whether it has all records of a time. Only these justify the refusal of a restore.
type Doubt string

// The doubts, which docs/reference/backup-format.md lists. In each of them, a history with a loss leaves the same objects as one without.
const (
	// Recreated means that the time is between the last fetch from a deleted topic and the first checkpoint with its successor.
	Recreated Doubt = "recreated"
	// Purged means that Kafka deleted offsets before they were copied, which can have existed at the time.
	Purged Doubt = "purged"
	// Compacted means that Kafka compacted such an offset, and that the record which replaced it can be later than the time.
	Compacted Doubt = "compacted"
	// Tombstone means that Kafka compacted such an offset after so long that it can have been a tombstone.
	Tombstone Doubt = "tombstone"
)

// Ledger is what a test knows about a log at one time, without the backup.
type Ledger struct {
	Topic, ID string
	At        time.Time
	// Successor is true if the log replaced one with the same name, and Deleted if it has been deleted since the time.
	Successor, Deleted bool
	// TombstonesExpire is true if the test runs for longer than delete.retention.ms.
	TombstonesExpire bool
	Partitions       []LedgerPartition
}

// LedgerPartition describes a partition of a [Ledger].
type LedgerPartition struct {
	// End is the end at the time, and FinalStart the highest log start offset so far.
	End, FinalStart int64
	// Compactable reports whether the cleaner can have removed an offset so far.
	Compactable func(offset int64) bool
}

// Doubt returns "" if a restore to the ledger's time must succeed. It accepts a range that the backup reports as missing only if
// the segments and the ledger confirm it.
func (l Ledger) Doubt(ctx context.Context, a archive.Archive, head *archive.Checkpoint) (doubt Doubt, _ error) {
	before, _, err := a.Around(ctx, head, l.At)
	if err != nil {
		return "", err
	}
	was := before.In(archive.Active, l.Topic)
	copies := slices.DeleteFunc(slices.Clone(head.Topics), func(t *archive.Topic) bool {
		return t.ID != l.ID || t.State == archive.Recopying || t.State == archive.Abandoned || t.CompleteAt.Before(l.At)
	})
	if listed := was != nil && was.ID == l.ID; !listed && l.Successor || len(copies) == 0 && l.Deleted {
		return Recreated, nil
	} else if !listed {
		return "", nil
	}
	for _, t := range copies {
		own, err := l.doubtAbout(ctx, a, head, was, t)
		if own == "" || err != nil {
			return "", err
		}
		doubt = cmp.Or(doubt, own)
	}
	return doubt, nil
}

// doubtAbout inspects one copy of the log, whose state at the last checkpoint before the time is was.
func (l Ledger) doubtAbout(ctx context.Context, a archive.Archive, head *archive.Checkpoint, was, t *archive.Topic) (Doubt, error) {
	stored, err := storedOffsets(ctx, a, t)
	if err != nil {
		return "", err
	}
	_, after, err := a.Search(ctx, head, head.Oldest, func(c *archive.Checkpoint) bool { return c.Find(t) == nil || c.Find(t).ObservedAt.Before(l.At) })
	// bounds returns the offsets between which a partition ended, according to the backup.
	bounds := func(p int32) (low, high int64) {
		low, high = max(archive.At(was.HighWatermarks, int(p)), was.Next[p]), math.MaxInt64
		if after != nil {
			high = after.Find(t).HighWatermarks[p]
		}
		for _, offset := range stored[p] {
			if offset >= l.Partitions[p].End {
				return low, min(high, offset)
			}
			low = max(low, offset+1)
		}
		return low, high
	}
	canHaveExisted := func(g archive.Gap) bool {
		_, high := bounds(g.Partition)
		return g.From < high && g.WrittenAfter.Before(l.At) && !slices.Contains(stored[g.Partition], g.From)
	}
	purged := func(g archive.Gap) bool {
		return canHaveExisted(g) && g.Until > was.Start[g.Partition] && g.Until <= l.Partitions[g.Partition].FinalStart
	}
	compacted := func(g archive.Gap) bool { return canHaveExisted(g) && l.Partitions[g.Partition].Compactable(g.From) }
	replacedLater := func(g archive.Gap) bool {
		low, _ := bounds(g.Partition)
		return compacted(g) && g.Until > max(was.End[g.Partition], was.Next[g.Partition]) && g.HighWatermark > low
	}
	switch {
	case slices.ContainsFunc(t.Gaps, purged):
		return Purged, err
	case slices.ContainsFunc(t.Overwritten, replacedLater):
		return Compacted, err
	case l.TombstonesExpire && slices.ContainsFunc(t.LostTombstones, compacted):
		return Tombstone, err
	}
	return "", err
}

// storedOffsets returns the offsets of each partition's records and markers, in ascending order.
func storedOffsets(ctx context.Context, a archive.Archive, t *archive.Topic) ([][]int64, error) {
	stored := make([][]int64, len(t.Next))
	var decoder fetch.Decoder
	for s, err := range a.Segments(ctx, t, t.FirstSegment, t.NextSegment) {
		for p, batches := range s.Batches {
			for b := range fetch.Batches(batches) {
				if b.Control {
					stored[p] = append(stored[p], b.Offset)
				}
				err = cmp.Or(err, decoder.Each(b.Data, func(r *fetch.Record, _ int16) error { stored[p] = append(stored[p], r.Offset); return nil }))
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return stored, nil
}
