package logcompare

import (
	"cmp"
	"context"
	"errors"
)

// Options describes the differences that are expected, and limits the comparison.
type Options struct {
	// Compacted compares only the last record of each key, because each log is compacted on its own schedule.
	Compacted bool
	// Since, in Unix milliseconds, starts the comparison at the source's first record that is not older.
	Since int64
	// TrimmedBySize allows the copy to start later than the source.
	TrimmedBySize bool
	// Required is the source offset from which records need not have been copied yet.
	Required int64
	// Shared allows the copy to have additional records.
	Shared bool
	// IgnoreTime is for a copy that assigns its own timestamps.
	IgnoreTime bool
	// RetainedSince, if it is not 0, is the timestamp from which the retention of a compacted source has deleted
	// nothing. The copy may have only older keys in addition.
	RetainedSince int64
	// NeedsTombstones requires that the copy of a compacted source still has the source's tombstones.
	NeedsTombstones bool
	// Marks come from an earlier comparison of the same logs, with the same Shared and IgnoreTime. The records between
	// them are not read again, so neither log may have been compacted since.
	Marks []Mark
}

// Result is the outcome of a comparison.
type Result struct {
	// Records and Bytes count the source's records that were compared.
	Records, Bytes int64
	// Missing is the first record of the source that the copy does not have. If there is none, Extra is the first
	// record of the copy that the source does not have at that position.
	Missing, Extra *Record
	// Restamped is true if the copy has the content of Missing, but with a timestamp that its broker assigned.
	Restamped bool
	// Marks cover the part of the logs that is equal, even after an error. Compacted logs have no marks.
	Marks []Mark
	// Resumed is true if the records between [Options.Marks] were skipped.
	Resumed bool
	// Copiers holds the producers of the copy's matching records, if the logs are compacted.
	Copiers map[int64]bool
}

// Compare checks that the copy has the source's records in the same order. If the source's range does not start at
// offset 0, the copy may have older records. The copy's end must have been observed before the source's end.
func Compare(ctx context.Context, source, copied Range, o Options) (Result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	source, err := source.since(ctx, o.Since)
	if err == nil && o.TrimmedBySize {
		source, err = o.skipTrimmed(ctx, source, copied)
	}
	switch {
	case err != nil:
		return Result{Marks: o.Marks}, err
	case o.Compacted:
		return o.compareKeys(ctx, source, copied)
	}
	r, err := o.resume(ctx, source, copied)
	if err != nil {
		return Result{Marks: o.Marks}, err
	}
	if r.Resumed {
		last := r.Marks[len(r.Marks)-1]
		source.Start, copied.Start = last.Source+1, last.Copied+1
	}
	return o.compareInOrder(ctx, source, copied, r)
}

func (o Options) equal(a, b *Record) bool {
	return a.Content == b.Content && (a.Time == b.Time || o.IgnoreTime)
}

// restamped reports whether an unequal record of the copy differs from the source's only in the timestamp that its broker assigned.
func restamped(source, copied *Record) bool {
	return copied.AppendTime && copied.Content == source.Content
}

// seek returns a cursor that skips only records of r that are older than wanted.
func (o Options) seek(ctx context.Context, r Range, wanted *Record) *cursor {
	var err error
	if !o.IgnoreTime {
		r, err = r.since(ctx, wanted.Time)
	}
	c := newCursor(ctx, r)
	c.err = err
	return c
}

// skipTrimmed returns the source from the record with which the copy starts, if the source has that record.
func (o Options) skipTrimmed(ctx context.Context, source, copied Range) (Range, error) {
	oldest, sourceErr := source.First(ctx)
	wanted, copyErr := copied.First(ctx)
	if err := errors.Join(sourceErr, copyErr); err != nil || oldest == nil || wanted == nil || wanted.Time < oldest.Time {
		return source, err
	}
	c := o.seek(ctx, source, wanted)
	for ; c.peek() != nil; c.advance() {
		if o.equal(c.peek(), wanted) {
			source.Start = c.peek().Offset
			break
		}
	}
	return source, c.err
}

// compareInOrder checks that the source is a subsequence of the copy, and adds the outcome to r.
func (o Options) compareInOrder(ctx context.Context, source, copied Range, r Result) (Result, error) {
	s, c := newCursor(ctx, source), newCursor(ctx, copied)
	// The copy's older records can include some that equal the source's first one, so it has to be passed too.
	first, leading := s.peek(), source.Start > 0 && !r.Resumed
	if first == nil && leading {
		return r, s.err
	} else if leading {
		c = o.seek(ctx, copied, first)
	}
	skip := func() {
		if r.Extra == nil && !leading && !o.Shared {
			r.Extra = new(*c.peek())
		}
		c.advance()
	}
	for ; s.peek() != nil; s.advance() {
		wanted, similar := s.peek(), false
		for c.peek() != nil && !o.equal(c.peek(), wanted) {
			similar = similar || restamped(wanted, c.peek())
			skip()
		}
		switch {
		case c.peek() != nil:
		case c.err != nil:
			return r, c.err
		case wanted.Offset >= o.Required:
			return r, nil
		default:
			r.Missing, r.Extra, r.Restamped = new(*wanted), nil, similar
			return r, nil
		}
		r.Records, r.Bytes, leading = r.Records+1, r.Bytes+int64(wanted.Size), leading && o.equal(wanted, first)
		if !leading && r.Extra == nil {
			r.mark(Mark{wanted.Offset, c.peek().Offset, wanted.Time})
		}
		c.advance()
	}
	for s.err == nil && !o.Shared && r.Extra == nil && c.peek() != nil {
		leading = leading && o.equal(c.peek(), first)
		skip()
	}
	return r, cmp.Or(s.err, c.err)
}
