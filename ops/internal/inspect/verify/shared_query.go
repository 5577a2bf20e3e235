package verify

import (
	"context"
	"sync"
	"time"
)

// sharedQuery lets checks share the result of a remote query. Concurrent callers get the same result, and any
// caller can request a fresh one.
type sharedQuery[T any] struct {
	mu   sync.Mutex
	last *queryCall[T]
}

// queryCall is one execution of a query. Its value is valid once done is closed.
type queryCall[T any] struct {
	begun time.Time
	done  chan struct{}
	value T
}

// since returns the result of a query that started at or after from, and starts a new one if there is none. It
// fails only if ctx is done. The query then keeps running for other callers, under its own timeout.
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
	case <-ctx.Done():
	}
	select {
	case <-call.done: // an available result takes precedence over an expired context
		return call.value, nil
	default:
		var zero T
		return zero, context.Cause(ctx)
	}
}

// begun reports whether any check has run the query.
func (l *sharedQuery[T]) begun() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last != nil
}
