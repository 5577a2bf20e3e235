package logcompare

import (
	"cmp"
	"context"
	"maps"
	"math"
)

// maxKeys limits the unmatched keys in memory, which take about 170 bytes each. If the logs are compacted so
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
	// firstMatch is the copy's offset of the first match.
	firstMatch int64
	copiers    map[int64]bool
}

func (o Options) compareKeys(ctx context.Context, source, copied Range) (Result, error) {
	return o.compareKeysWithin(ctx, source, copied, maxKeys)
}

func (o Options) compareKeysWithin(ctx context.Context, source, copied Range, limit int) (r Result, err error) {
	likely, err := o.withoutExpired(ctx, source, copied)
	if err != nil {
		return r, err
	}
	r.Copiers = map[int64]bool{}
	for low := uint64(0); ; {
		p := &keyPass{Options: o, low: low, high: math.MaxUint64, limit: limit, keys: map[uint64]versions{}, firstMatch: math.MaxInt64, copiers: r.Copiers}
		if r.Records, r.Bytes, err = p.run(ctx, source, likely); err != nil {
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

// withoutExpired returns the part of the copy that has the source's records, unless timestamps are out of order.
func (o Options) withoutExpired(ctx context.Context, source, copied Range) (Range, error) {
	if source.Start == 0 || o.IgnoreTime {
		return copied, nil
	}
	first, err := source.First(ctx)
	switch {
	case err != nil:
	case first != nil:
		return copied.since(ctx, min(first.Time, cmp.Or(o.RetainedSince, first.Time)))
	case o.RetainedSince != 0:
		return copied.since(ctx, o.RetainedSince)
	}
	return Range{copied.Log, copied.End, copied.End}, err
}

// run reads both logs in the order of their timestamps, so that most keys match soon and are forgotten.
func (p *keyPass) run(ctx context.Context, source, copied Range) (records, bytes int64, _ error) {
	s, c := newCursor(ctx, source), newCursor(ctx, copied)
	for {
		a, b := s.peek(), c.peek()
		if err := cmp.Or(s.err, c.err); err != nil || a == nil && b == nil {
			return records, bytes, err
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
		v.source = *source
	}
	if p.matches(v) && !p.confirming {
		if p.firstMatch = min(p.firstMatch, v.copied.Offset); v.copied.Producer != 0 {
			p.copiers[v.copied.Producer] = true
		}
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
		_, _, err = p.run(ctx, source, copied)
	}
	return err
}

// evaluate compares the last records of a key. Each log drops a tombstone at its own time.
func (p *keyPass) evaluate(v versions, mayHaveOlder bool) (missing, extra bool) {
	hasValue := v.copied.Offset >= 0 && !v.copied.Tombstone
	switch {
	case v.source.Offset < 0:
		expired := mayHaveOlder && v.copied.Offset < p.firstMatch && (p.RetainedSince == 0 || v.copied.Time < p.RetainedSince)
		return false, hasValue && !p.Shared && !expired
	case p.matches(v), v.source.Offset >= p.Required, v.source.Time < p.Since:
		return false, false
	case restamped(&v.source, &v.copied):
		return true, false
	case p.Shared && v.copied.Offset >= 0 && v.copied.Time > v.source.Time:
		return false, false
	}
	return hasValue || !v.source.Tombstone || p.NeedsTombstones, false
}

// report keeps the earliest differences of all passes.
func (p *keyPass) report(mayHaveOlder bool, r *Result) {
	for _, v := range p.keys {
		switch missing, extra := p.evaluate(v, mayHaveOlder); {
		case missing && (r.Missing == nil || v.source.Offset < r.Missing.Offset):
			r.Missing, r.Extra, r.Restamped = &v.source, nil, restamped(&v.source, &v.copied)
		case extra && r.Missing == nil && (r.Extra == nil || v.copied.Offset < r.Extra.Offset):
			r.Extra = &v.copied
		}
	}
}
