package logcompare

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// memoryLog returns at most three records per read.
type memoryLog []Record

func (l memoryLog) Read(_ context.Context, from, until int64) (records []Record, next int64, _ error) {
	for _, r := range l {
		if r.Offset >= from && r.Offset < until {
			if len(records) == 3 {
				return records, r.Offset, nil
			}
			records = append(records, r)
		}
	}
	return records, until, nil
}

func (l memoryLog) OffsetAt(_ context.Context, time int64) (int64, error) {
	if i := slices.IndexFunc(l, func(r Record) bool { return r.Time >= time }); i >= 0 {
		return l[i].Offset, nil
	}
	return -1, nil
}

func (l memoryLog) End(context.Context) (int64, error) {
	if len(l) == 0 {
		return 0, nil
	}
	return l[len(l)-1].Offset + 1, nil
}

func (l memoryLog) from(start int64) Range {
	end, _ := l.End(context.Background())
	return Range{l, start, max(start, end)}
}

// logOf has one record for each letter, whose timestamp and content follow from the letter. A period skips an offset.
func logOf(letters string) (l memoryLog) {
	for i, c := range letters {
		if c != '.' {
			l = append(l, Record{Offset: int64(i), Time: int64(c), Key: uint64(c), Content: uint64(c)})
		}
	}
	return l
}

func offsetOf(r *Record) int64 {
	if r == nil {
		return -1
	}
	return r.Offset
}

func TestCompare_InOrder(t *testing.T) {
	for name, c := range map[string]struct {
		source, copied string
		start          int64
		options        Options
		missing, extra int64
	}{
		"other offsets":                {"ab.cd", "a.b..cd", 0, Options{}, -1, -1},
		"an empty copy":                {"abc", "", 0, Options{}, 0, -1},
		"a hole":                       {"abcd", "abd", 0, Options{}, 2, -1},
		"a lost head":                  {"abcd", "..cd", 0, Options{}, 0, -1},
		"another order":                {"abc", "acb", 0, Options{}, 2, -1},
		"duplicates":                   {"abc", "ababc", 0, Options{}, -1, 2},
		"a local record at the end":    {"abc", "abcx", 0, Options{}, -1, 3},
		"a local record at the start":  {"abc", "xabc", 0, Options{}, -1, 0},
		"local records, merged":        {"abc", "xaybcz", 0, Options{Shared: true}, -1, -1},
		"records that expired there":   {"..cd", "abcd", 2, Options{}, -1, -1},
		"equal records that expired":   {"..aab", "aaaab", 2, Options{}, -1, -1},
		"one of equal records missing": {"aaab", "aab", 0, Options{}, 2, -1},
		"records that expired here":    {"abcd", "..cd", 0, Options{Since: 'c'}, -1, -1},
		"more than what expired":       {"abcd", "...d", 0, Options{Since: 'c'}, 2, -1},
		"a size limit":                 {"abcd", "..cd", 0, Options{TrimmedBySize: true}, -1, -1},
		"a size limit and a hole":      {"abcde", ".bce", 0, Options{TrimmedBySize: true}, 3, -1},
		"a size limit, an older copy":  {"..cde", ".bce", 2, Options{TrimmedBySize: true}, 3, -1},
		"records after the start":      {"abcd", "ab", 0, Options{Required: 2}, -1, -1},
	} {
		if c.options.Required == 0 {
			c.options.Required = math.MaxInt64
		}
		r, err := Compare(t.Context(), logOf(c.source).from(c.start), logOf(c.copied).from(0), c.options)
		if err != nil || offsetOf(r.Missing) != c.missing || offsetOf(r.Extra) != c.extra {
			t.Errorf("%s: got missing %d, extra %d, %v; want %d and %d", name, offsetOf(r.Missing), offsetOf(r.Extra), err, c.missing, c.extra)
		}
	}
}

// randomHistory has few keys, values and timestamps, so that records repeat and are out of order.
func randomHistory(random *rand.Rand) (l memoryLog) {
	for i := range int64(random.IntN(60)) {
		key, value := random.Uint64N(12)*0x9e3779b97f4a7c15, random.Uint64N(4)
		l = append(l, Record{Offset: i, Time: 10 + i/4 - random.Int64N(3), Key: key, Content: key + value, Tombstone: value == 0})
	}
	return l
}

// compact applies log compaction to a random prefix.
func compact(random *rand.Rand, l memoryLog) (kept memoryLog) {
	clean, dropsTombstones := random.IntN(len(l)+1), random.IntN(2) == 0
	for i, r := range l {
		if i >= clean || !slices.ContainsFunc(l[i+1:clean], func(later Record) bool { return later.Key == r.Key }) && !(r.Tombstone && dropsTombstones) {
			kept = append(kept, r)
		}
	}
	return kept
}

func values(l memoryLog) map[uint64][2]uint64 {
	last := map[uint64][2]uint64{}
	for _, r := range l {
		if last[r.Key] = [2]uint64{r.Content, uint64(r.Time)}; r.Tombstone {
			delete(last, r.Key)
		}
	}
	return last
}

// Compacted logs are equal exactly if a consumer would build the same table from them, however little memory there is.
func TestCompare_CompactedProperty(t *testing.T) {
	differing := 0
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 1))
		history := randomHistory(random)
		copied := slices.Clone(history)
		if len(copied) > 0 && random.IntN(2) == 0 {
			lost := random.IntN(len(copied))
			copied = slices.Delete(copied, lost, min(len(copied), lost+1+random.IntN(5)))
		}
		source, copied := compact(random, history), compact(random, copied)
		a, b := values(source), values(copied)
		equal := len(a) == len(b)
		for key, value := range a {
			equal = equal && b[key] == value
		}
		r, err := Options{Required: math.MaxInt64}.compareKeysWithin(t.Context(), source.from(0), copied.from(0), 1+random.IntN(15))
		if got := r.Missing == nil && r.Extra == nil; err != nil || got != equal {
			t.Fatalf("seed %d: got %+v, %v; want equal=%t\nsource %v\ncopy %v", seed, r, err, equal, source, copied)
		} else if !equal {
			differing++
		}
	}
	if differing < 300 {
		t.Errorf("only %d of the cases differ", differing)
	}
}

// A reader that starts in the copy skips nothing exactly if it starts at or before its position in the source.
func TestCompare_ReaderProperty(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 2))
		l := randomHistory(random)
		if len(l) == 0 {
			continue
		}
		there, here := random.Int64N(int64(len(l))), random.Int64N(int64(len(l))+1)
		r, err := Compare(t.Context(), l.from(there), l.from(here), Options{Shared: true, Required: math.MaxInt64})
		if err != nil || (r.Missing != nil) != (here > there) {
			t.Fatalf("seed %d: at %d in the source and %d in the copy, got %+v, %v", seed, there, here, r, err)
		}
	}
}

// After either log has been trimmed, truncated or extended, a resumed comparison agrees with a complete one.
func TestCompare_ResumedProperty(t *testing.T) {
	resumed, differing := 0, 0
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 3))
		history := logOf("abcdefghijklmnopqrstuvwxyz")
		for i := range history {
			history[i].Offset *= markInterval / 3
		}
		o, compared := Options{Required: math.MaxInt64}, history[:random.IntN(len(history))]
		earlier, _ := Compare(t.Context(), compared.from(0), compared.from(0), o)
		change := func() Range {
			l := slices.Clone(history)
			if random.IntN(4) == 0 { // the records after a truncation take the offsets of the lost ones
				lost := random.IntN(len(l))
				l = slices.Delete(l, lost, lost+1)
				for i := range l {
					l[i].Offset = history[i].Offset
				}
			}
			return l.from(l[random.IntN(2)*random.IntN(len(l))].Offset)
		}
		source, copied := change(), change()
		want, _ := Compare(t.Context(), source, copied, o)
		o.Marks = earlier.Marks
		got, err := Compare(t.Context(), source, copied, o)
		if err != nil || offsetOf(got.Missing) != offsetOf(want.Missing) || want.Extra != nil && offsetOf(got.Extra) != want.Extra.Offset || got.Extra != nil && len(source.Log.(memoryLog)) == len(history) {
			t.Fatalf("seed %d: got %+v, %v; want %+v", seed, got, err, want)
		}
		if got.Records < want.Records {
			resumed++
		}
		if got.Missing != nil {
			differing++
		}
	}
	if resumed < 300 || differing < 300 {
		t.Errorf("only %d cases skipped records, and %d differ", resumed, differing)
	}
}
