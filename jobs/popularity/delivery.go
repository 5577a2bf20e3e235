package popularity

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/kafkaclient"
)

// delivery sends items to the cluster in the background, one at a time, retrying each until it succeeds. It
// accepts no new item while it is busy, and counting continues in the meantime.
type delivery[T any] struct {
	name     string
	deliver  func(context.Context, T) error
	in       chan T
	done     chan struct{} // closed when run returns
	failures prometheus.Counter
	log      *slog.Logger
	// submitted is the number of items accepted, and completed the number that run has finished with.
	submitted int64
	completed atomic.Int64
}

func newDelivery[T any](name string, deliver func(context.Context, T) error, failures prometheus.Counter, log *slog.Logger) *delivery[T] {
	return &delivery[T]{
		name: name, deliver: deliver, failures: failures, log: log,
		in: make(chan T), done: make(chan struct{}),
	}
}

// newLatest returns a delivery for which only the most recent item matters. It queues one item while it is
// busy, and a newer item replaces the queued one.
func newLatest[T any](name string, deliver func(context.Context, T) error, failures prometheus.Counter, log *slog.Logger) *delivery[T] {
	c := newDelivery(name, deliver, failures, log)
	c.in = make(chan T, 1)
	return c
}

// update replaces the queued item of a delivery created by newLatest. All items must be submitted from the same
// goroutine.
func (c *delivery[T]) update(item T) {
	select {
	case <-c.in:
	default:
	}
	c.in <- item // cannot block: the buffer was just drained
}

// run delivers items until the input is closed or ctx is canceled.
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
				c.log.Info("delivery recovered", "what", c.name)
			}
			return
		}
		c.failures.Inc()
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			c.log.Warn("delivery failed, retrying", "what", c.name, "error", err)
		}
		if kafkaclient.Pause(ctx, attempt) != nil {
			return
		}
	}
}

// offer submits an item if the delivery is idle and reports whether it was accepted. offer, submit and idle
// must be called from the same goroutine.
func (c *delivery[T]) offer(item T) bool {
	select {
	case c.in <- item:
		c.submitted++
		return true
	default:
		return false
	}
}

// submit blocks until the delivery accepts the item.
func (c *delivery[T]) submit(item T) {
	c.in <- item
	c.submitted++
}

// idle reports whether every submitted item has been delivered. If so, the next item is accepted almost
// immediately.
func (c *delivery[T]) idle() bool { return c.completed.Load() == c.submitted }

// flush submits a final item and waits until it is delivered. It returns false if ctx is done first.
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
