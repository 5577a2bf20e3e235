package popularity

import (
	"fmt"
	"testing"
	"time"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

func TestHistory_ReturnsPopularityPerMinute(t *testing.T) {
	const last = 1000
	l, err := openKeeping(t.TempDir(), Retention{Minutes: time.Hour}, func() time.Time { return time.Unix(last*60, 0) }, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer l.store.Close(t.Context())
	at := func(minute, seconds int64) int64 { return (minute*60 + seconds) * 1000 }
	apply(t, l, 0, visits(t, 0, visit{at(last, 0), "a"}, visit{at(last, 59), "a"}, visit{at(last-29, 1), "a"}, visit{at(last-30, 1), "a"}, visit{at(last, 1), "b"}))
	apply(t, l, 1, visits(t, 0, visit{at(last-1, 0), "b"}, visit{at(last, 1), "a"}))
	commit(t, l)
	for page, want := range map[string]map[int]string{
		"a": {0: "0.8", 29: "2.4"}, "b": {28: "0.8", 29: "0.8"}, "nobody's": {},
	} {
		h, err := l.History(page, testWeights, view.Recent().Plan(l.now()))
		if err != nil || len(h.Popularities) != 30 || h.Spans[29] != (store.Span{Width: store.Minute, From: last, Until: last + 1, Factor: 1}) {
			t.Fatalf("%v: %+v", err, h)
		}
		for i, p := range h.Popularities {
			if expected := max(want[i], "0.0"); p.String() != expected {
				t.Errorf("page %s, %d minutes ago: %s, want %s", page, 29-i, p, expected)
			}
		}
	}
}

// The lag of a partition owned by another instance is computed from the end offset that its leader reports.
func TestLag_CoversWholeTopic(t *testing.T) {
	now := time.Unix(1000, 0)
	e := &engine{followers: map[int32]*follower{}, partitions: []int32{0, 1}}
	e.updateOthers()
	if got := fmt.Sprint(e.others.list()); got != "[0 1]" {
		t.Errorf("others count %s", got)
	}
	r := rankResult{ranking: store.Ranking{Offsets: map[int32]int64{0: 5, 1: 7}}, committed: now.Add(-time.Second)}
	e.others.setEnd(0, logEnd{9, now.Add(-3 * time.Second)})
	if s := e.withFreshness(r, now); !s.Stale || !s.AsOf.IsZero() {
		t.Errorf("a partition of which nothing is known counts as current: %+v", s)
	}
	e.others.setEnd(1, logEnd{8, now})
	if s := e.withFreshness(r, now); s.Stale || s.Lag != 5 || !s.AsOf.Equal(now.Add(-3*time.Second)) {
		t.Errorf("got %+v, want a lag of 5 as of three seconds ago", s)
	}
	if s := e.withFreshness(r, now.Add(staleAfter)); !s.Stale {
		t.Error("leaders that say nothing any more are not noticed")
	}
}
