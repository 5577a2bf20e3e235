package producer

import (
	"context"
	"time"

	"weir/jobs/producer/send"
)

// lane accepts the batches for a partition: a send.Writer.
type partitionWriter interface {
	Free() <-chan *send.Batch
	Busy() bool
	Send(b *send.Batch)
	Close()
}

// feeder fills a batch for each partition. It passes a batch on when it is full, or
// when it has waited for the linger and need not wait for other batches.
type feeder struct {
	writers []partitionWriter
	filling []*send.Batch // of each partition; nil for none
	linger  time.Duration
	// now is the time when the clock was last read: reading it for each message
	// would cost as much as making the message.
	now   time.Time
	timer *time.Timer
	sent  func(messages int)
}

func newFeeder[L partitionWriter](writers []L, linger time.Duration, sent func(int)) *feeder {
	f := &feeder{filling: make([]*send.Batch, len(writers)), linger: linger, now: time.Now(), timer: time.NewTimer(0), sent: sent}
	for _, l := range writers {
		f.writers = append(f.writers, l)
	}
	f.timer.Stop()
	return f
}

// add puts a record into the batch of the i-th partition. It waits while all
// batches of that partition are on their way.
func (f *feeder) add(ctx context.Context, i int, r send.Record) error {
	if b := f.filling[i]; b != nil {
		if b.Add(r, f.now) {
			return nil
		}
		f.submit(i)
	}
	b, err := f.take(ctx, f.writers[i].Free())
	if err != nil {
		return err
	}
	b.Add(r, f.now)
	f.filling[i] = b
	return nil
}

// take waits for an empty batch, and meanwhile hands over batches that are due.
func (f *feeder) take(ctx context.Context, free <-chan *send.Batch) (*send.Batch, error) {
	select {
	case b := <-free:
		return b, nil
	default:
	}
	for {
		f.refreshNow()
		pause, pending := f.flush(f.linger)
		var timer <-chan time.Time
		if pending {
			f.timer.Reset(pause)
			timer = f.timer.C
		}
		select {
		case b := <-free:
			f.refreshNow()
			return b, nil
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-timer:
		}
	}
}

// look looks at the clock.
func (f *feeder) refreshNow() { f.now = time.Now() }

// pass hands the i-th partition's batch over.
func (f *feeder) submit(i int) {
	f.sent(f.filling[i].Len())
	f.writers[i].Send(f.filling[i])
	f.filling[i] = nil
}

// flush hands over the batches that have waited for so long, and returns when to
// look again; false if none waits.
func (f *feeder) flush(age time.Duration) (next time.Duration, pending bool) {
	for i, b := range f.filling {
		if b == nil {
			continue
		}
		left := age - f.now.Sub(b.Begun())
		if left <= 0 && !f.writers[i].Busy() {
			f.submit(i)
			continue
		}
		left = max(left, busyPause)
		if !pending || left < next {
			next, pending = left, true
		}
	}
	return next, pending
}

// busyPause is the pause before a busy partition is looked at again: about the time
// in which a cluster acknowledges a batch.
const busyPause = time.Millisecond

// wait waits until a time, and meanwhile hands over batches that have waited for the linger.
func (f *feeder) wait(ctx context.Context, until time.Time) error {
	for {
		f.refreshNow()
		next, pending := f.flush(f.linger)
		pause := until.Sub(f.now)
		if pause <= 0 {
			return nil
		}
		if pending {
			pause = min(pause, next)
		}
		f.timer.Reset(pause)
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-f.timer.C:
		}
	}
}

// close hands over the remaining batches, and closes the lanes.
func (f *feeder) close() {
	for i, b := range f.filling {
		if b != nil {
			f.submit(i)
		}
	}
	for _, l := range f.writers {
		l.Close()
	}
}
