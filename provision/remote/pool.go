package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"weir/provision/remote/timeout"
)

const (
	// firstDialTimeout limits retries for a machine that has never been reached. It is long enough for an sshd
	// that is shedding load (MaxStartups), but fails fast for a machine that does not exist.
	firstDialTimeout = 3 * time.Second
	// redialTimeout limits retries for a machine that has been reached before, where sshd or the network is
	// probably restarting.
	redialTimeout = 15 * time.Second
)

// Pool keeps one connection per distinct Host, including jump hosts, and redials broken connections. It is safe
// for concurrent use.
type Pool struct {
	opts *options
	*connections
	// borrowed is true for the result of With, which does not own the connections.
	borrowed bool
}

// connections holds the state that a Pool shares with the results of [Pool.With].
type connections struct {
	mu     sync.Mutex
	closed bool
	hosts  map[HostDigest]*pooled
}

type pooled struct {
	client  *Client // most recent connection; may be broken
	dialing *dialing
	// failure is the error of the last attempt. The next attempt starts no earlier than retryAt.
	failure error
	retryAt time.Time
	// rejections counts the consecutive attempts that reached the machine and failed.
	rejections int
}

// dialing is one connection attempt, which all callers that wait for the same machine share.
type dialing struct {
	done   chan struct{}
	cancel context.CancelFunc
	opts   *options
	client *Client
	err    error
}

// NewPool returns an empty pool that dials with opts. The caller must close it.
func NewPool(opts ...Option) *Pool {
	return newPool(&connections{hosts: make(map[HostDigest]*pooled)}, opts)
}

// With returns a pool that shares the connections of p, and opens new ones with opts instead of the options of p.
// Closing it has no effect.
func (p *Pool) With(opts ...Option) *Pool {
	other := newPool(p.connections, opts)
	other.borrowed = true
	return other
}

func newPool(shared *connections, opts []Option) *Pool {
	p := &Pool{opts: newOptions(opts), connections: shared}
	p.opts.jump = func(ctx context.Context, h Host) (Dialer, func(), error) {
		c, err := p.Get(ctx, h)
		return c, func() {}, err
	}
	return p
}

// Get returns the open connection to a machine, dialing if necessary. Concurrent callers share one attempt. The
// attempt continues when they give up, because a rate limit counts it anyway, and a later caller can use it.
//
// Refused, reset and timed-out connections are retried with backoff, for 3 s if the machine has never been
// reached and for 15 s otherwise. Host key mismatches, authentication failures, unknown DNS names and missing
// containers are not retried. The first two are also returned to later callers for 7.5 s, because sshd blocks an
// address after several failed logins. Get returns the same errors as Dial.
func (p *Pool) Get(ctx context.Context, h Host) (*Client, error) {
	h = p.opts.pinned.Of(h)
	key, err := h.Digest()
	if err != nil {
		return nil, h.connectError(err)
	}
	started := time.Now()
	for {
		entry, err := p.join(ctx, key, h)
		switch {
		case err != nil:
			return nil, err
		case entry.connected():
			return entry.client, nil
		case entry.dialing == nil:
			if loginRejected(entry.failure) || entry.retryAt.Sub(started) > p.retryLimit(ctx, entry) {
				return nil, entry.failure
			}
			if err := timeout.Pause(ctx, time.Until(entry.retryAt)); err != nil {
				return nil, h.connectError(err)
			}
			continue
		}
		d := entry.dialing
		select {
		case <-d.done:
		case <-ctx.Done():
			return nil, h.connectError(context.Cause(ctx))
		}
		expired := time.Since(started) > p.retryLimit(ctx, entry)
		cutShort := d.opts.handshake < p.opts.handshake // another caller's attempt had less time than ours would
		if !isTransient(d.err) || (expired && !cutShort) {
			return d.client, d.err
		}
	}
}

func (p *Pool) retryLimit(ctx context.Context, entry pooled) time.Duration {
	if entry.client != nil {
		return timeout.Scaled(ctx, p.opts.redial)
	}
	return timeout.Scaled(ctx, firstDialTimeout)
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
	if p.borrowed {
		return nil
	}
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

func (e pooled) connected() bool { return e.client != nil && e.client.Err() == nil }

// join starts an attempt if the machine needs one and its backoff has ended. It returns a copy of the machine's entry.
func (p *Pool) join(ctx context.Context, key HostDigest, h Host) (pooled, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return pooled{}, h.connectError(ErrClosed)
	}
	entry := p.hosts[key]
	if entry == nil {
		entry = new(pooled)
		p.hosts[key] = entry
	}
	if entry.connected() || entry.dialing != nil || time.Now().Before(entry.retryAt) {
		return *entry, nil
	}
	if ctx.Err() != nil {
		return pooled{}, h.connectError(context.Cause(ctx))
	}
	shared, cancel := context.WithCancel(context.WithoutCancel(ctx))
	entry.dialing = &dialing{done: make(chan struct{}), cancel: cancel, opts: p.opts}
	go p.dial(shared, entry, entry.dialing, h)
	return *entry, nil
}

func (p *Pool) dial(ctx context.Context, entry *pooled, d *dialing, h Host) {
	defer d.cancel()
	defer close(d.done)
	started := time.Now()
	d.client, d.err = dial(ctx, h, p.opts)
	p.mu.Lock()
	defer p.mu.Unlock()
	entry.dialing = nil
	switch {
	case p.closed:
		if d.err == nil {
			_ = d.client.Close()
		}
		d.client = nil
		d.err = h.connectError(ErrClosed)
	case d.err == nil:
		*entry = pooled{client: d.client}
	case isTransient(d.err):
		entry.failure = d.err
		entry.retryAt = started.Add(entry.backoff(d.err))
	case loginRejected(d.err):
		entry.failure = d.err
		entry.retryAt = time.Now().Add(maxRedialWait)
	}
}

const (
	// minRedialWait is the interval between the first two attempts.
	minRedialWait = 250 * time.Millisecond
	// maxRedialWait keeps the attempts below the limit of `ufw limit ssh`, which rejects the sixth connection in
	// 30 s. It also counts rejected connections, so faster retries would never end the block.
	maxRedialWait = 7500 * time.Millisecond
)

// backoff counts a failed attempt, and returns the interval before the next one: 0.25, 1, 2.25, 4, 6.25, and then
// 7.5 s. The interval does not grow while the machine is down, because no rate limit sees those attempts.
func (e *pooled) backoff(err error) time.Duration {
	if timedOut(err) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH) {
		e.rejections = 0
		return minRedialWait
	}
	e.rejections++
	return min(time.Duration(e.rejections*e.rejections)*minRedialWait, maxRedialWait)
}

// loginRejected reports whether the machine has responded, but its host key or the credentials were not accepted.
func loginRejected(err error) bool {
	untrusted := errors.As(err, new(*HostKeyError)) || errors.As(err, new(*UnknownHostError))
	return untrusted || errors.As(err, new(*AuthError))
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
	return withClient(ctx, l, func(c *Client) (Result, error) { return c.Run(ctx, s) })
}

// DialContext calls Client.DialContext on the pooled connection.
func (l *Lazy) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return withClient(ctx, l, func(c *Client) (net.Conn, error) { return c.DialContext(ctx, network, address) })
}

// withClient calls use with the machine's connection. If the machine resets that connection before use has started
// anything, withClient repeats the call on a new one. A rebooted machine does so at the first packet.
func withClient[T any](ctx context.Context, l *Lazy, use func(*Client) (T, error)) (T, error) {
	var none T
	c, err := l.pool.Get(ctx, l.host)
	if err != nil {
		return none, err
	}
	result, err := use(c)
	if !resetBeforeStart(err) {
		return result, err
	}
	if c, err = l.pool.Get(ctx, l.host); err != nil {
		return none, err
	}
	return use(c)
}

// resetBeforeStart is false for a connection that ended by a keepalive timeout, because a frozen machine would only
// cause a second wait.
func resetBeforeStart(err error) bool {
	notStarted, ok := errors.AsType[*ConnectError](err)
	if !ok {
		return false
	}
	lost, ok := errors.AsType[*LostError](notStarted.Err)
	return ok && (errors.Is(lost, io.EOF) || errors.Is(lost, syscall.ECONNRESET))
}
