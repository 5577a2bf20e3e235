package verify

import (
	"context"
	"sync"
	"time"
)

// looks has checks share what takes a round trip: those that ask at the same time
// get the same answer, and whoever wants to look again does.
type sharedQuery[T any] struct {
	mu   sync.Mutex
	last *queryCall[T]
}

// look is one, begun at a time; its value is there when done closes.
type queryCall[T any] struct {
	begun time.Time
	done  chan struct{}
	value T
}

// since returns what a look found that began at from or later, and takes one where
// there was none. The error is ctx's: the look goes on for whoever waits longer,
// within limits of its own.
func (l *sharedQuery[T]) since(ctx context.Context, from time.Time, query func() T) (T, error) {
	l.mu.Lock()
	call := l.last
	if call == nil || call.begun.Before(from) {
		call = &queryCall[T]{begun: time.Now(), done: make(chan struct{})}
		l.last = call
		go func() {
			defer close(call.done)
			call.value = query()
		}()
	}
	l.mu.Unlock()
	select {
	case <-call.done:
		return call.value, nil
	case <-ctx.Done():
		var zero T
		return zero, context.Cause(ctx)
	}
}
