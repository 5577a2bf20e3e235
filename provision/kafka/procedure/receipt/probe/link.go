package probe

import (
	"context"
	"sync"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// pingInterval is the silence after which the machines are pinged. The canary's own responses come more often, so
	// there is no ping while any partition accepts writes.
	pingInterval = time.Second
	// minOutage is the silence that counts as an outage of the workstation. It allows a busy machine to start a shell.
	minOutage = 4 * time.Second
)

// link tells an outage of the workstation from a pause of the cluster. During an outage, no broker and no machine
// responds, or this process is suspended.
type link struct {
	minOutage time.Duration

	mu sync.Mutex
	// last is the time of the latest response.
	last    time.Time
	outages []outage
}

type outage struct{ from, to time.Time }

// length also consults the wall clock, because the monotonic clock stops while this host sleeps.
func (o outage) length() time.Duration {
	return max(o.to.Sub(o.from), o.to.Round(0).Sub(o.from.Round(0)))
}

func newLink(ctx context.Context) *link {
	return &link{minOutage: timeout.Scaled(ctx, minOutage), last: time.Now()}
}

// responded records a response from any broker or machine.
func (l *link) responded() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outages = l.all()
	l.last = time.Now()
}

// all returns the outages, including one that has not ended.
func (l *link) all() []outage {
	if current := (outage{l.last, time.Now()}); current.length() >= l.minOutage {
		return append(l.outages, current)
	}
	return l.outages
}

// connectedFor returns the time from since until the next outage, or until now. interrupted is true for an outage.
func (l *link) connectedFor(since time.Time) (d time.Duration, interrupted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.all() {
		if o.to.After(since) {
			return max(0, o.from.Sub(since)), true
		}
	}
	return time.Since(since), false
}

// disconnected returns the total length of the outages.
func (l *link) disconnected() (total time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.all() {
		total += o.length()
	}
	return total
}

// watch calls ping whenever nothing has responded for a while, until ctx is done.
func (l *link) watch(ctx context.Context, ping func() bool) {
	interval := timeout.Scaled(ctx, pingInterval)
	for timeout.Pause(ctx, interval/2) == nil {
		l.mu.Lock()
		silence := time.Since(l.last)
		l.mu.Unlock()
		if silence >= interval && ping() {
			l.responded()
		}
	}
}

// watchLink pings each machine separately, so that one that is down does not delay the others.
func (p *Probe) watchLink(ctx context.Context, machines []remote.Runner) {
	for _, on := range machines {
		ping := func() bool {
			// Bounded does not wait for Run to stop the script on a machine that is unreachable.
			_, err := timeout.Bounded(ctx, func() (remote.Result, error) {
				return on.Run(ctx, remote.Script{Step: "check the connection", Text: "true\n"})
			})
			return err == nil
		}
		p.ended.Go(func() { p.link.watch(ctx, ping) })
	}
	// The silence of a single machine can be its reboot. Then only a suspension of this process is an outage.
	assume := func() bool { return len(machines) == 0 || (len(machines) == 1 && p.now().Step == restart) }
	p.ended.Go(func() { p.link.watch(ctx, assume) })
}
