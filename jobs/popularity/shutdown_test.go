package popularity

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/store/disk"
)

func TestWithGracePeriod_DelaysCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		working, done := withGracePeriod(ctx, time.Minute)
		defer done()
		stop()
		time.Sleep(time.Minute - 1)
		if err := working.Err(); err != nil {
			t.Errorf("within the minute: got %v, want nil", err)
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if err := working.Err(); !errors.Is(err, context.Canceled) {
			t.Errorf("after the minute: got %v, want %v", err, context.Canceled)
		}
	})
}

// interruptedStore is a store in which loading partition 1 is canceled partway through.
type interruptedStore struct{ store.Store }

func (h interruptedStore) Pages(_ context.Context, partition int32, page func([]byte, behavior.Sums, int64) error) error {
	if partition == 1 {
		return errors.Join(page([]byte("p"), behavior.Sums{N: 1, Clicks: 1}, 1), context.Canceled)
	}
	return nil
}

func TestTake_DropsPartiallyLoadedPartition(t *testing.T) {
	s, err := disk.Open(t.TempDir(), false, discardLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context())
	l := NewLedger(interruptedStore{s}, store.Identity{State: "s"}, Retention{}, testNow)
	if err := l.LoadAssigned(t.Context(), map[int32]store.Position{0: {}}, new(Progress)); err != nil {
		t.Fatal(err)
	}
	if err := l.LoadAssigned(t.Context(), map[int32]store.Position{1: {Pages: 2}}, new(Progress)); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want %v", err, context.Canceled)
	}
	if got := l.Partitions(); len(got) != 1 || got[0] != 0 {
		t.Errorf("it counts partitions %v, want 0 alone", got)
	}
}
