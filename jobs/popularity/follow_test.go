package popularity

import (
	"context"
	"slices"
	"testing"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

func TestRelease_PublishesPendingCounts(t *testing.T) {
	s, err := disk.Open(t.TempDir(), false, discardLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	l := NewLedger(s, store.Identity{State: "s"}, Retention{}, testNow)
	if err := l.LoadAssigned(t.Context(), map[int32]store.Position{0: {}}, new(Progress)); err != nil {
		t.Fatal(err)
	}
	var published []int64 // end offsets of the publications
	e := &engine{ledger: l, publisher: &publisher{verified: map[int32]bool{}}, meters: newMetrics(), log: discardLogger(), followers: map[int32]*follower{}}
	e.snapshots = newDelivery("snapshots", func(_ context.Context, all []publication) error {
		for _, p := range all {
			published = append(published, p.marker.NextOffset)
		}
		return nil
	}, counter(), discardLogger())
	e.deadLetters = newDelivery("dead letters", func(context.Context, struct{}) error { return nil }, counter(), discardLogger())
	go e.snapshots.run(t.Context())

	apply(t, l, 0, chunkOf(t, 0, "page1|1|1|1"))
	commit(t, l)
	e.snapshots.submit(e.publications())
	apply(t, l, 0, chunkOf(t, 1, "page1|1|1|1", "page2|1|1|1"))

	counted := make(chan struct{})
	close(counted)
	e.followers[0] = &follower{stop: func() {}, done: counted}
	if err := e.release(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	if want := []int64{1, 3}; !slices.Equal(published, want) {
		t.Errorf("published up to the offsets %v, want %v", published, want)
	}
}
