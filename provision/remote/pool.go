package remote

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/remote/timeout"
)

const (
	// firstDialTimeout limits retries for a machine that has never been reached. It is long enough for an sshd
	// that is shedding load (MaxStartups), but fails fast for a machine that does not exist.
	firstDialTimeout = 3 * time.Second
	// redialTimeout limits retries for a machine that has been reached before, where sshd or the network is
	// probably restarting.
	redialTimeout = 15 * time.Second
	// minRedialWait and maxRedialWait bound the backoff between attempts.
	minRedialWait = 100 * time.Millisecond
	maxRedialWait = 2 * time.Second
)

// Pool keeps one connection per distinct Host, including jump hosts, and redials broken connections. It is safe
// for concurrent use.
type Pool struct {
	opts *options

	mu     sync.Mutex
	closed bool
	hosts  map[HostDigest]*pooled
}

type pooled struct {
	client  *Client // most recent connection; may be broken
	dialing *dialing
}

// dialing is an in-flight dial that is shared by all callers waiting for the same machine.
type dialing struct {
	done    chan struct{}
	cancel  context.CancelFunc
	waiting int
	client  *Client
	err     error
}

// NewPool returns an empty pool that dials with opts. The caller must close it.
func NewPool(opts ...Option) *Pool {
	p := &Pool{opts: newOptions(opts), hosts: make(map[HostDigest]*pooled)}
	p.opts.jump = func(ctx context.Context, h Host) (Dialer, func(), error) {
		c, err := p.Get(ctx, h)
		return c, func() {}, err
	}
	return p
}

// Get returns the open connection to a machine, dialing if necessary. Concurrent callers share one dial, which
// is canceled only when all of them have given up.
//
// Refused, reset and timed-out connections are retried with backoff, for 3 s if the machine has never been
// reached and for 15 s otherwise. Host key mismatches, authentication failures, unknown DNS names and missing
// containers are not retried. Get returns the same errors as Dial.
func (p *Pool) Get(ctx context.Context, h Host) (*Client, error) {
	h = p.opts.pinned.Of(h)
	key, err := h.Digest()
	if err != nil {
		return nil, h.connectError(err)
	}
	client, d, err := p.join(ctx, key, h)
	if client != nil || err != nil {
		return client, err
	}
	select {
	case <-d.done:
		return d.client, d.err
	case <-ctx.Done():
		p.leave(key, d)
		return nil, h.connectError(context.Cause(ctx))
	}
}

// On returns a handle that dials the machine on first use and redials after the connection breaks. A script
// that is interrupted by a broken connection is not retried, because only the caller knows whether that is
// safe.
func (p *Pool) On(h Host) Connection { return &Lazy{pool: p, host: h} }

// Connect is like Get, for a caller that only needs to know whether the machine is reachable.
func (p *Pool) Connect(ctx context.Context, h Host) error {
	_, err := p.Get(ctx, h)
	return err
}

// Close closes all connections. Later calls to Get fail with ErrClosed.
func (p *Pool) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, entry := range p.hosts {
		if entry.dialing != nil {
			entry.dialing.cancel()
		}
		if entry.client != nil {
			_ = entry.client.Close()
		}
	}
	return nil
}

// join returns either an open connection or an in-flight dial to wait for.
func (p *Pool) join(ctx context.Context, key HostDigest, h Host) (*Client, *dialing, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, nil, h.connectError(ErrClosed)
	}
	entry := p.hosts[key]
	if entry == nil {
		entry = new(pooled)
		p.hosts[key] = entry
	}
	if entry.client != nil && entry.client.Err() == nil {
		return entry.client, nil, nil
	}
	if entry.dialing == nil {
		// Detach from ctx so that the first caller's timeout does not cancel the dial for the others.
		shared, cancel := context.WithCancel(context.WithoutCancel(ctx))
		entry.dialing = &dialing{done: make(chan struct{}), cancel: cancel}
		go p.dial(shared, entry, entry.dialing, h)
	}
	entry.dialing.waiting++
	return nil, entry.dialing, nil
}

// leave removes a waiter from d and cancels the dial if it was the last one. The next caller starts a new dial.
func (p *Pool) leave(key HostDigest, d *dialing) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if d.waiting--; d.waiting > 0 {
		return
	}
	d.cancel()
	if entry := p.hosts[key]; entry.dialing == d {
		entry.dialing = nil
	}
}

func (p *Pool) dial(ctx context.Context, entry *pooled, d *dialing, h Host) {
	limit := firstDialTimeout
	if entry.client != nil {
		limit = redialTimeout
	}
	client, err := dialWithRetry(ctx, h, p.opts, limit)
	p.mu.Lock()
	defer p.mu.Unlock()
	defer d.cancel()
	wanted := !p.closed && entry.dialing == d
	switch {
	case err == nil && wanted:
		entry.client = client
	case err == nil:
		_ = client.Close()
		fallthrough
	case p.closed:
		client, err = nil, h.connectError(ErrClosed)
	}
	if entry.dialing == d {
		entry.dialing = nil
	}
	d.client, d.err = client, err
	close(d.done)
}

func dialWithRetry(ctx context.Context, h Host, o *options, limit time.Duration) (*Client, error) {
	waits := backoff.NewExponentialBackOff()
	waits.InitialInterval, waits.MaxInterval = minRedialWait, maxRedialWait
	var last error
	client, err := backoff.Retry(ctx, func() (*Client, error) {
		client, err := dial(ctx, h, o)
		if last = err; err != nil && !isTransient(err) {
			return nil, backoff.Permanent(err)
		}
		return client, err
	}, backoff.WithBackOff(waits), backoff.WithMaxElapsedTime(timeout.Scaled(ctx, limit)))
	if err != nil && last != nil {
		err = last // prefer the last dial error to the retry loop's error
	}
	return client, err
}

// isTransient reports whether a dial failure is worth retrying.
func isTransient(err error) bool {
	var unreachable *UnreachableError
	var name *net.DNSError
	return errors.As(err, &unreachable) && !absent(err) && !(errors.As(err, &name) && name.IsNotFound)
}

// Lazy is a handle to a machine in a Pool that dials on demand. It is safe for concurrent use.
type Lazy struct {
	pool *Pool
	host Host
}

// Machine returns the machine's name for use in messages.
func (l *Lazy) Machine() string { return l.host.label() }

// Run calls Client.Run on the pooled connection.
func (l *Lazy) Run(ctx context.Context, s Script) (Result, error) {
	c, err := l.pool.Get(ctx, l.host)
	if err != nil {
		return Result{}, err
	}
	return c.Run(ctx, s)
}

// DialContext calls Client.DialContext on the pooled connection.
func (l *Lazy) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := l.pool.Get(ctx, l.host)
	if err != nil {
		return nil, err
	}
	return c.DialContext(ctx, network, address)
}
