package backupcmd

import (
	"context"
	"sync"
	"time"

	"weir/ops/internal/components/backup"
)

// maxLease is the lease of the longest interval for which a command waits, two minutes.
const maxLease = 6 * time.Minute

// awaiter returns a function that replaces o.Newest with the next checkpoint, and reports whether there was one. All of its calls
// together wait until the current lease ends, so they return immediately if the service has stopped.
func (a commands) awaiter(ctx context.Context, o *backup.Opened) func() (bool, error) {
	lease, deadline := o.Newest.LeaseUntil.Sub(o.Newest.Time), o.Newest.LeaseUntil
	note := sync.OnceFunc(func() { a.Console.Note("waiting for the backup's next checkpoint, which has the newest records") })
	return func() (_ bool, err error) {
		known := o.Newest.Number
		for o.Newest.Number == known && lease <= maxLease && time.Until(deadline) > 0 && time.Until(deadline) <= 2*lease {
			note()
			select {
			case <-ctx.Done():
				return false, context.Cause(ctx)
			case <-time.After(time.Second):
			}
			if o.Newest, o.Damaged, err = o.Head(ctx); err != nil {
				return false, err
			}
		}
		return o.Newest.Number != known, nil
	}
}
