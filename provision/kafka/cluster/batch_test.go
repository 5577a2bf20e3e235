package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"
)

func TestBatch_CoalescesConcurrentCalls(t *testing.T) {
	var b batch[int, string]
	requests := 0
	request := func(_ context.Context, all []int) ([]string, []error) {
		requests++
		results, errs := make([]string, len(all)), make([]error, len(all))
		for i, q := range all {
			if results[i] = fmt.Sprint(q); q == 13 {
				errs[i] = errors.New("unlucky")
			}
		}
		return results, errs
	}
	const callers = 50
	var wg sync.WaitGroup
	b.turn.Lock() // simulate a request in flight
	for q := range callers {
		wg.Go(func() {
			result, err := b.do(t.Context(), q, request)
			if result != fmt.Sprint(q) || (err != nil) != (q == 13) {
				t.Errorf("asked %d, got %q and %v", q, result, err)
			}
		})
	}
	waitFor(t, &b, callers)
	b.turn.Unlock()
	wg.Wait()
	if requests != 1 {
		t.Errorf("%d requests, want one", requests)
	}
}

// waitFor waits until the given number of callers are queued.
func waitFor[Q, A any](t *testing.T, b *batch[Q, A], callers int) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		b.mu.Lock()
		waiting := len(b.queue)
		b.mu.Unlock()
		if waiting == callers {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d callers wait, want %d", waiting, callers)
		}
	}
}

func TestBatch_CanceledCallerDoesNotFailOthers(t *testing.T) {
	var b batch[string, string]
	ctx, cancel := context.WithCancel(t.Context())
	other := make(chan error, 1)
	request := func(ctx context.Context, all []string) ([]string, []error) {
		errs := make([]error, len(all))
		for i := range all {
			errs[i] = ctx.Err()
		}
		return all, errs
	}
	b.turn.Lock() // queue both callers in the same batch
	go func() {
		_, _ = b.do(ctx, "first", request)
	}()
	go func() {
		_, err := b.do(t.Context(), "second", request)
		other <- err
	}()
	waitFor(t, &b, 2)
	cancel()
	b.turn.Unlock()
	if err := <-other; err != nil {
		t.Errorf("got %v, want an answer", err)
	}
}
