package popularity

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

// slowStore delays each commit of a real store.
type slowStore struct {
	store.Store
	delay time.Duration
}

func (s slowStore) NewCommit() store.Commit { return slowCommit{s.Store.NewCommit(), s.delay} }

type slowCommit struct {
	store.Commit
	delay time.Duration
}

func (c slowCommit) Apply(ctx context.Context) error {
	time.Sleep(c.delay)
	return c.Commit.Apply(ctx)
}

func TestEngine_ServesRankingDuringSlowCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLedger(t, t.TempDir(), 0)
		l.store = slowStore{l.store, time.Minute}
		s := Settings{Weights: testWeights}
		e := newEngine(s, []int32{0}, nil, l, nil, group{}, newMetrics(), io.Discard, discardLogger())
		c := calculator{settings: s}
		c.engine.Store(e)
		apply(t, l, 0, chunkOf(t, 0, "page1|1|0|0"))
		committed := make(chan error)
		go func() { committed <- e.commit(t.Context()) }()

		time.Sleep(20 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		standing, err := c.web().Rank(ctx, view.All(view.Settings{Zone: time.UTC, HalfLife: time.Hour})[0])
		if err != nil || len(standing.Pages) != 1 {
			t.Errorf("got %v and %v, want one page", standing.Pages, err)
		}
		wantCommit := func(when string, want float64) {
			if got := e.meters.delays.commitSeconds(); got != want {
				t.Errorf("%s: got a commit of %v s, want %v", when, got, want)
			}
		}
		wantCommit("during the commit", 20)
		for _, err := range []error{<-committed, e.commit(t.Context())} {
			if err != nil {
				t.Fatal(err)
			}
		}
		wantCommit("after an empty commit", 60)
		time.Sleep(commitMemory + time.Second)
		wantCommit("later", 0)
	})
}

func TestDelays_ReportSnapshotInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			interval, elapsed time.Duration
			want              float64
		}{
			{0, 0, 0},
			{5 * time.Minute, time.Minute, 242},
			{5 * time.Minute, 6 * time.Minute, 0},
		} {
			s := Settings{Interval: 2 * time.Second, SnapshotInterval: c.interval}
			m := newMetrics()
			newEngine(s, nil, nil, new(Ledger), nil, group{}, m, io.Discard, discardLogger())
			time.Sleep(c.elapsed)
			if got := m.delays.publicationSeconds(); got != c.want {
				t.Errorf("%v into an interval of %v: got %v s, want %v", c.elapsed, c.interval, got, c.want)
			}
		}
	})
}
