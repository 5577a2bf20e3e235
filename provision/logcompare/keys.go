package logcompare

import (
	"cmp"
	"context"
	"maps"
	"math"
)

// maxKeys limits the unmatched keys in memory, which take about 150 bytes each. If the logs are compacted so
// differently that there are more, the comparison takes several passes over parts of the key space.
const maxKeys = 100_000

// versions holds the last record of a key in each log. An offset of -1 means that there is none.
type versions struct{ source, copied Record }

// keyPass is one pass over both logs for the keys whose hashes are in [low, high].
type keyPass struct {
	Options
	low, high uint64
	limit     int
	keys      map[uint64]versions
	// confirming keeps the given keys, and ignores all others.
	confirming bool
	// unmatched counts the keys that have a record in the source. firstMatch is the copy's offset of the first match.
	unmatched  int
	firstMatch int64
}

func (o Options) compareKeys(ctx context.Context, source, copied Range) (Result, error) {
	return o.compareKeysWithin(ctx, source, copied, maxKeys)
}

func (o Options) compareKeysWithin(ctx context.Context, source, copied Range, limit int) (r Result, err error) {
	likely := copied // the part of the copy that has the source's records, unless timestamps are out of order
	if source.Start > 0 {
		first, err := source.First(ctx)
		if err == nil && first != nil && !o.IgnoreTime {
			likely, err = copied.since(ctx, first.Time)
		}
		if err != nil || first == nil {
			return r, err
		}
	}
	for low := uint64(0); ; {
		p := &keyPass{Options: o, low: low, high: math.MaxUint64, limit: limit, keys: map[uint64]versions{}, firstMatch: math.MaxInt64}
		sampled := false
		if r.Records, r.Bytes, sampled, err = p.run(ctx, source, likely); err != nil || sampled {
			return r, err
		}
		if err := p.confirm(ctx, source, copied); err != nil {
			return r, err
		}
		p.report(source.Start > 0, &r)
		if low = p.high + 1; low == 0 {
			return r, nil
		}
	}
}

// run reads both logs in the order of their timestamps, so that most keys match soon and are forgotten.
func (p *keyPass) run(ctx context.Context, source, copied Range) (records, bytes int64, sampled bool, _ error) {
	s, c := newCursor(ctx, source, p.Budget), newCursor(ctx, copied, p.Budget)
	for {
		a, b := s.peek(), c.peek()
		if err := cmp.Or(s.err, c.err); err != nil || a == nil && b == nil {
			return records, bytes, false, err
		}
		both := a != nil && b != nil && p.equal(a, b)
		fromSource := a != nil && (b == nil || both || a.Time < b.Time || a.Time == b.Time && p.keys[b.Key].source.Content != b.Content)
		if fromSource {
			records, bytes = records+1, bytes+int64(a.Size)
			p.add(a, nil)
			s.advance()
		}
		if both || !fromSource {
			p.add(nil, b)
			c.advance()
		}
		if p.Sample > 0 && !p.confirming && p.firstMatch < math.MaxInt64 && p.unmatched == 0 && p.high-p.low == math.MaxUint64 {
			return records, bytes, true, nil
		}
	}
}

// add stores a record of one of the logs.
func (p *keyPass) add(source, copied *Record) {
	key := cmp.Or(source, copied).Key
	v, known := p.keys[key]
	if key < p.low || key > p.high || p.confirming && !known {
		return
	}
	if !known {
		v.source.Offset, v.copied.Offset = -1, -1
	}
	if copied != nil {
		v.copied = *copied
	} else {
		if v.source.Offset < 0 {
			p.unmatched++
		}
		v.source = *source
	}
	if p.matches(v) && !p.confirming {
		p.unmatched, p.firstMatch = p.unmatched-1, min(p.firstMatch, v.copied.Offset)
		delete(p.keys, key)
		return
	}
	for p.keys[key] = v; len(p.keys) > p.limit; {
		p.high = p.low + (p.high-p.low)/2
		maps.DeleteFunc(p.keys, func(key uint64, _ versions) bool { return key > p.high })
	}
}

func (p *keyPass) matches(v versions) bool {
	return v.source.Offset >= 0 && v.copied.Offset >= 0 && p.equal(&v.source, &v.copied)
}

// confirm reads both logs again for the keys that seem to differ. A skipped or forgotten record may have matched,
// and the cleaner may have removed a record in favor of one that was written during the first pass.
func (p *keyPass) confirm(ctx context.Context, source, copied Range) (err error) {
	maps.DeleteFunc(p.keys, func(_ uint64, v versions) bool {
		v.source.Tombstone, v.copied.Tombstone = false, false // the other log may end with a forgotten value
		missing, extra := p.evaluate(v, source.Start > 0)
		return !missing && !extra
	})
	if len(p.keys) == 0 {
		return nil
	}
	if copied.End, err = copied.Log.End(ctx); err == nil {
		source.End, err = source.Log.End(ctx)
	}
	if p.confirming = true; err == nil {
		_, _, _, err = p.run(ctx, source, copied)
	}
	return err
}

// evaluate compares the last records of a key. Each log drops a tombstone at its own time.
func (p *keyPass) evaluate(v versions, mayHaveOlder bool) (missing, extra bool) {
	hasValue := v.copied.Offset >= 0 && !v.copied.Tombstone
	switch {
	case v.source.Offset < 0:
		return false, hasValue && !p.Shared && (!mayHaveOlder || v.copied.Offset > p.firstMatch)
	case p.matches(v), v.source.Offset >= p.Required, v.source.Time < p.Since, p.Shared && v.copied.Offset >= 0 && v.copied.Time > v.source.Time:
		return false, false
	}
	return hasValue || !v.source.Tombstone, false
}

// report keeps the earliest differences of all passes.
func (p *keyPass) report(mayHaveOlder bool, r *Result) {
	for _, v := range p.keys {
		switch missing, extra := p.evaluate(v, mayHaveOlder); {
		case missing && (r.Missing == nil || v.source.Offset < r.Missing.Offset):
			r.Missing, r.Extra = &v.source, nil
		case extra && r.Missing == nil && (r.Extra == nil || v.copied.Offset < r.Extra.Offset):
			r.Extra = &v.copied
		}
	}
}
