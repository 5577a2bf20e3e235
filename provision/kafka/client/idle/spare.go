package idle

import (
	"context"
	"net"
	"slices"
	"time"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

const (
	// spares is the number of further connections that a command needs to a node that has just started: for the gates'
	// concurrent requests, and for the clients that keep theirs.
	spares = 4
	// spareTimeout allows for a tunnel, a TLS handshake and one request.
	spareTimeout = 5 * time.Second
)

// sparesFor returns a function that opens idle connections to a node with the given handshake, or nil if the node is
// nearby. A command otherwise opens them one after another, and waits for each.
func (d Dialer) sparesFor(ctx context.Context, k key) func(handshake []byte) {
	host, _, _ := net.SplitHostPort(k.address)
	if !timeout.Distant(ctx, host) {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	return func(handshake []byte) {
		handshake = slices.Clone(handshake)
		for range d.Pool.reserveSpares(k) {
			go func() {
				defer d.Pool.releaseSpare(k)
				d.openSpare(ctx, k, handshake)
			}()
		}
	}
}

// openSpare adds a connection to the pool. It ignores errors, which the next request reports.
func (d Dialer) openSpare(ctx context.Context, k key, handshake []byte) {
	limited, cancel := timeout.Limit(ctx, spareTimeout)
	defer cancel()
	conn, err := d.DialContext(limited, "tcp", k.address)
	if err != nil {
		return
	}
	c := d.lease(ctx, k, &link{Conn: conn}, true)
	defer c.Close()
	stop := context.AfterFunc(limited, func() { _ = c.Close() })
	defer stop()
	if _, err := c.Write(handshake); err == nil {
		_, _ = rawrequest.ReadFrame(c, nil, maxVersionsBytes)
	}
}

// reserveSpares returns the number of spares to open, in addition to the idle and pending ones.
func (p *Pool) reserveSpares(k key) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return 0
	}
	if p.opening == nil {
		p.opening = map[key]int{}
	}
	missing := max(0, spares-len(p.idle[k])-p.opening[k])
	p.opening[k] += missing
	return missing
}

func (p *Pool) releaseSpare(k key) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.opening[k]--
}
