package producer

import (
	"context"
	"time"

	"weir/jobs/producer/internal/send"
)

// partitionWriter accepts the batches for one partition. It is implemented by send.Writer.
type partitionWriter interface {
	Free() <-chan *send.Batch
	Busy() bool
	Send(b *send.Batch)
	Close()
}

// feeder fills one batch per partition. It sends a batch when it is full, or when it has lingered long enough
// and the partition's writer is not busy.
type feeder struct {
	writers []partitionWriter
	filling []*send.Batch // the open batch of each partition, or nil
	linger  time.Duration
	// now is the cached current time. Reading the clock for every message would cost as much as generating the
	// message.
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

// add appends a record to the batch of the i-th partition. It blocks while all of that partition's batches are
// in flight.
func (f *feeder) add(ctx context.Context, i int, r *send.Record) error {
	if b := f.filling[i]; b != nil {
		if b.Add(*r, f.now) {
			return nil
		}
		f.submit(i)
	}
	b, err := f.take(ctx, f.writers[i].Free())
	if err != nil {
		return err
	}
	b.Add(*r, f.now)
	f.filling[i] = b
	return nil
}

// take waits for a free batch, flushing lingering batches in the meantime.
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

// refreshNow updates the cached time.
func (f *feeder) refreshNow() { f.now = time.Now() }

// submit hands the open batch of the i-th partition to its writer.
func (f *feeder) submit(i int) {
	f.sent(f.filling[i].Len())
	f.writers[i].Send(f.filling[i])
	f.filling[i] = nil
}

// flush submits the batches that are at least age old and returns the delay until the next check. pending is
// false if no open batches remain.
func (f *feeder) flush(age time.Duration) (next time.Duration, pending bool) {
	for i, b := range f.filling {
		if b == nil {
			continue
		}
		left := age - f.now.Sub(b.StartedAt())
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

// busyPause is the delay before a busy partition is checked again. It is roughly the time that a cluster takes
// to acknowledge a batch.
const busyPause = time.Millisecond

// wait sleeps until the given time, flushing lingering batches in the meantime.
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

// close submits the remaining batches and closes the writers.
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
