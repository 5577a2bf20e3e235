// Package logcompare compares the committed records of a partition and its copy, whose offsets differ.
// It streams both logs, so its memory does not depend on their size.
//
// This package is not part of weir's public API.
package logcompare

import "context"

// Record identifies a committed record by hashes of its parts.
type Record struct {
	Offset int64
	// Time is the record's timestamp in Unix milliseconds.
	Time int64
	// Key is a hash of the key. Content is a hash of the key, the value and the headers.
	Key, Content uint64
	// Producer identifies the transactional producer that wrote the record. It is 0 for any other record.
	Producer int64
	// Size is the uncompressed size in bytes.
	Size      int32
	Tombstone bool
	// AppendTime is true if a broker assigned the timestamp.
	AppendTime bool
}

// Log is one partition. Its methods are called concurrently.
type Log interface {
	// Read returns some of the committed records in the offset range [from, until), and the offset at which to
	// continue, which is greater than from.
	Read(ctx context.Context, from, until int64) (records []Record, next int64, err error)
	// OffsetAt returns the offset of the first record whose timestamp is at least time, or -1 if there is none.
	OffsetAt(ctx context.Context, time int64) (int64, error)
	// End returns the current last stable offset.
	End(ctx context.Context) (int64, error)
}

// Range is the part of a log with the offsets [Start, End).
type Range struct {
	Log
	Start, End int64
}

// since returns the part of the range that starts with the first record that is not older than time.
func (r Range) since(ctx context.Context, time int64) (Range, error) {
	if time <= 0 || r.Start >= r.End {
		return r, nil
	}
	offset, err := r.OffsetAt(ctx, time)
	if offset < 0 {
		offset = r.End
	}
	r.Start = max(r.Start, offset)
	return r, err
}

// First returns the first committed record in the range, or nil if there is none.
func (r Range) First(ctx context.Context) (*Record, error) {
	c := newCursor(ctx, r)
	return c.peek(), c.err
}

// cursor iterates over a range. Once it has read two chunks, it fetches the next one in the background.
type cursor struct {
	ctx     context.Context
	rest    Range
	records []Record
	ahead   chan chunk
	chunks  int
	err     error
}

type chunk struct {
	records []Record
	next    int64
	err     error
}

func newCursor(ctx context.Context, r Range) *cursor {
	return &cursor{ctx: ctx, rest: r}
}

// peek returns the next record, or nil at the end of the range or after an error.
func (c *cursor) peek() *Record {
	for len(c.records) == 0 {
		if c.err != nil || c.rest.Start >= c.rest.End {
			return nil
		}
		if c.ahead == nil {
			c.fetch()
		}
		got := <-c.ahead
		c.records, c.rest.Start, c.err, c.ahead = got.records, got.next, got.err, nil
		if c.chunks++; c.chunks > 1 && c.err == nil && c.rest.Start < c.rest.End {
			c.fetch()
		}
	}
	return &c.records[0]
}

func (c *cursor) fetch() {
	ahead, r := make(chan chunk, 1), c.rest
	c.ahead = ahead
	go func() {
		records, next, err := r.Read(c.ctx, r.Start, r.End)
		ahead <- chunk{records, next, err}
	}()
}

// advance consumes the record that peek returned.
func (c *cursor) advance() { c.records = c.records[1:] }
