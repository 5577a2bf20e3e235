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
	// Sample, if it is not 0, ends the comparison once that many different records have matched.
	Sample int
	// Budget, if it is not 0, limits the bytes that are read from each log. See [ErrUndecided].
	Budget int64
}

// Result is the outcome of a comparison.
type Result struct {
	// Records and Bytes count the source's records that were compared.
	Records, Bytes int64
	// Missing is the first record of the source that the copy does not have. If there is none, Extra is the first
	// record of the copy that the source does not have at that position.
	Missing, Extra *Record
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
		return Result{}, err
	case o.Compacted:
		return o.compareKeys(ctx, source, copied)
	}
	return o.compareInOrder(ctx, source, copied)
}

func (o Options) equal(a, b *Record) bool {
	return a.Content == b.Content && (a.Time == b.Time || o.IgnoreTime)
}

// seek returns a cursor that skips only records of r that are older than wanted.
func (o Options) seek(ctx context.Context, r Range, wanted *Record) *cursor {
	var err error
	if !o.IgnoreTime {
		r, err = r.since(ctx, wanted.Time)
	}
	c := newCursor(ctx, r, o.Budget)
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

// compareInOrder checks that the source is a subsequence of the copy.
func (o Options) compareInOrder(ctx context.Context, source, copied Range) (r Result, _ error) {
	s, c := newCursor(ctx, source, o.Budget), newCursor(ctx, copied, o.Budget)
	// The copy's older records can include some that equal the source's first one, so it has to be passed too.
	first, leading := s.peek(), source.Start > 0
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
	for matched := 0; s.peek() != nil; s.advance() {
		wanted := s.peek()
		for c.peek() != nil && !o.equal(c.peek(), wanted) {
			skip()
		}
		switch {
		case c.peek() != nil:
		case c.err != nil && (!errors.Is(c.err, ErrUndecided) || c.last.Time <= wanted.Time):
			return r, c.err
		case wanted.Offset >= o.Required:
			return r, nil
		default:
			r.Missing, r.Extra = new(*wanted), nil
			return r, nil
		}
		if r.Records == 0 || !o.equal(wanted, &s.last) {
			matched++
		}
		r.Records, r.Bytes, leading = r.Records+1, r.Bytes+int64(wanted.Size), leading && o.equal(wanted, first)
		if c.advance(); matched == o.Sample {
			return r, nil
		}
	}
	for s.err == nil && !o.Shared && r.Extra == nil && c.peek() != nil {
		leading = leading && o.equal(c.peek(), first)
		skip()
	}
	return r, cmp.Or(s.err, c.err)
}
