package snapshot

import "testing"

func TestBreaks_TruncationEndsEarlierRanges(t *testing.T) {
	var h *Breaks
	h = h.With(Break{Kind: Truncated, From: 10, Until: 20})
	later := h.With(Break{Kind: Truncated, From: 15, Until: 15})
	if !later.Covers(14) || later.Covers(15) || !h.Covers(15) {
		t.Errorf("got %+v from %+v, want only offsets 10 to 14, and the earlier history unchanged", later, h)
	}
}

func TestBreaks_CombinesOldest(t *testing.T) {
	const count = maxBreaks + 2
	var h *Breaks
	for i := range int64(count) {
		h = h.With(Break{Kind: Truncated, From: 10 * i, Until: 10*i + 1, Unprovable: 2})
	}
	want := Break{Kind: Truncated, From: 0, Until: 21, Unprovable: 3*2 + 2*9}
	if h.Len() != count || len(h.List) != maxBreaks || h.List[0] != want {
		t.Errorf("got %+v, want %d breaks in %d entries, starting with %+v", h, count, maxBreaks, want)
	}
}
