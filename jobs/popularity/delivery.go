package popularity

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/cluster"
)

// delivery hands items to the cluster in the background, one at a time. It
// retries an item until that succeeds; while it is busy it takes no other item, and
// the counting continues.
type delivery[T any] struct {
	name     string
	deliver  func(context.Context, T) error
	in       chan T
	done     chan struct{} // closed when run has returned
	failures prometheus.Counter
	log      *slog.Logger
	// handed counts the items that were handed over, dealt those that are done with.
	submitted int64
	completed atomic.Int64
}

func newDelivery[T any](name string, deliver func(context.Context, T) error, failures prometheus.Counter, log *slog.Logger) *delivery[T] {
	return &delivery[T]{
		name: name, deliver: deliver, failures: failures, log: log,
		in: make(chan T), done: make(chan struct{}),
	}
}

// newLatest returns a delivery of things of which the latest is all that matters: it
// takes them while it is busy too, and one that waits gives way to the next.
func newLatest[T any](name string, deliver func(context.Context, T) error, failures prometheus.Counter, log *slog.Logger) *delivery[T] {
	c := newDelivery(name, deliver, failures, log)
	c.in = make(chan T, 1)
	return c
}

// update hands the latest thing over, to a delivery made by newLatest. All that is
// handed over must come from one goroutine.
func (c *delivery[T]) update(item T) {
	select {
	case <-c.in:
	default:
	}
	c.in <- item // there is room
}

// run delivers until the last thing is delivered or ctx is cancelled.
func (c *delivery[T]) run(ctx context.Context) {
	defer close(c.done)
	for {
		select {
		case item, open := <-c.in:
			if !open {
				return
			}
			c.deliverWithRetry(ctx, item)
			c.completed.Add(1)
		case <-ctx.Done():
			return
		}
	}
}

func (c *delivery[T]) deliverWithRetry(ctx context.Context, item T) {
	lastLogged := ""
	for attempt := 1; ; attempt++ {
		err := c.deliver(ctx, item)
		if err == nil {
			if lastLogged != "" {
				c.log.Info("delivered again", "what", c.name)
			}
			return
		}
		c.failures.Inc()
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			c.log.Warn("cannot deliver, retrying", "what", c.name, "error", err)
		}
		if cluster.Pause(ctx, attempt) != nil {
			return
		}
	}
}

// offer hands a thing over if the delivery is idle. As with give and settled, the
// caller is one goroutine.
func (c *delivery[T]) offer(item T) bool {
	select {
	case c.in <- item:
		c.submitted++
		return true
	default:
		return false
	}
}

// give hands a thing over once the delivery is idle.
func (c *delivery[T]) submit(item T) {
	c.in <- item
	c.submitted++
}

// settled reports whether everything that was offered or given has been delivered:
// the next offer is then taken, at once or soon.
func (c *delivery[T]) idle() bool { return c.completed.Load() == c.submitted }

// last hands over the last thing and waits until it is delivered or ctx ends;
// it says which.
func (c *delivery[T]) flush(ctx context.Context, item T) bool {
	select {
	case c.in <- item:
		close(c.in)
	case <-ctx.Done():
		return false
	}
	select {
	case <-c.done:
		return true
	case <-ctx.Done():
		return false
	}
}
