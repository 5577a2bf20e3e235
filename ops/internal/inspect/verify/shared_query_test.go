package verify

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"weir/ops/internal/inspect/verify/report"
)

func TestSharedQuery_DeduplicatesConcurrentCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l sharedQuery[int32]
		var taken atomic.Int32
		release := make(chan struct{})
		query := func() int32 {
			<-release
			return taken.Add(1)
		}
		var wg sync.WaitGroup
		for range 5 {
			wg.Go(func() {
				if n, err := l.since(t.Context(), time.Time{}, query); n != 1 || err != nil {
					t.Errorf("got %d, %v, want the first look", n, err)
				}
			})
		}
		time.Sleep(time.Second) // all callers wait for the first query
		close(release)
		wg.Wait()
		if n, _ := l.since(t.Context(), time.Time{}, query); n != 1 {
			t.Errorf("an old look is good enough: got look %d", n)
		}
		if n, _ := l.since(t.Context(), time.Now(), query); n != 2 {
			t.Errorf("a new look was asked for: got look %d", n)
		}
	})
}

func TestSharedQuery_SurvivesCallerCancellation(t *testing.T) {
	var l sharedQuery[string]
	release := make(chan struct{})
	query := func() string {
		<-release
		return "seen"
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.since(ctx, time.Time{}, query); err == nil {
		t.Error("want the error of a wait that is over")
	}
	close(release)
	if got, err := l.since(t.Context(), time.Time{}, func() string { return "again" }); got != "seen" || err != nil {
		t.Errorf("got %q, %v, want what the first one went on to see", got, err)
	}
}

func TestSettle_KeepsFindingsWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	polls := 0
	got := new(checker).settle(ctx, 10*time.Second, func(time.Time) []report.Finding {
		if polls++; polls == 2 {
			cancel()
			return []report.Finding{{Found: "the time was over"}}
		}
		return []report.Finding{{Found: "a broker is down"}}
	})
	if !slices.Equal(got, []report.Finding{{Found: "a broker is down"}}) {
		t.Errorf("got %+v, want what the first look found", got)
	}
}

func TestCheck_FailsOnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		idle := check{name: "idle", title: "one that waits", of: ofMachines, limit: 20 * time.Millisecond}
		idle.run = func(ctx context.Context, _ *checker, r *recorder) {
			r.setActivity("waiting for node2")
			<-ctx.Done()
		}
		if got := idle.do(t.Context(), &checker{cluster: article()}); got.Outcome != report.Failed {
			t.Errorf("got %+v, want a failure", got)
		}
	})
}
