// Package idle keeps connections to Kafka nodes open between their uses, as an HTTP transport does. A request on a new
// connection takes three round trips through a tunnel, and four with TLS. On an idle one, it takes one.
//
// The pool is below sarama and rawrequest, so that every client shares it without knowing it: closing a connection
// returns it to the pool. The pool never repeats a request.
//
// This package is not part of weir's public API.
package idle

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// idleTimeout spans the pause of a poll. It is shorter than a reboot, after which a connection would look open
	// although the node has forgotten it.
	idleTimeout = 5 * time.Second
	// maxIdle is the number of idle connections that are kept for each node. It exceeds the concurrency of the checks.
	maxIdle = 16
)

// Pool holds idle connections. The zero value is ready to use, and safe for concurrent use.
type Pool struct {
	mu     sync.Mutex
	closed bool
	idle   map[key][]*link
	// opening counts the spares that are being opened.
	opening map[key]int
}

type key struct{ scope, address string }

// Dialer adds a pool to a dialer. Only DialBroker uses the pool, because DialContext also serves other protocols, and
// tests whether a port accepts connections.
type Dialer struct {
	remote.Dialer
	Pool *Pool
	// Scope separates the connections that are not interchangeable, because of their principal or their route.
	Scope string
}

// DialBroker returns an idle connection to the Kafka node at address, or else a new one. The caller must send only
// Kafka requests on it, and must not authenticate.
//
// If negotiates is true, the caller's first request must be the ApiVersions request of a client's handshake. A
// connection that has already negotiated repeats the node's earlier response, which still describes the same process.
func (d Dialer) DialBroker(ctx context.Context, address string, negotiates bool) (net.Conn, error) {
	if d.Pool == nil {
		return d.DialContext(ctx, "tcp", address)
	}
	k := key{scope: d.Scope, address: address}
	l := d.Pool.take(k, negotiates)
	if l == nil {
		conn, err := d.DialContext(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		l = &link{Conn: conn}
	}
	c := d.lease(ctx, k, l, negotiates)
	c.onHandshake = d.sparesFor(ctx, k)
	return c, nil
}

func (d Dialer) lease(ctx context.Context, k key, l *link, negotiates bool) *lease {
	release := func() { d.Pool.put(k, l, timeout.Scaled(ctx, idleTimeout)) }
	return &lease{link: l, negotiating: negotiates, release: release}
}

// link is an open connection to a node.
type link struct {
	net.Conn
	// handshake and versions are the first ApiVersions request, without its header, and its response.
	handshake, versions []byte
	// usable receives the result of the read that watches an idle connection.
	usable chan bool
}

// take removes an idle connection from the pool. It returns nil if there is none.
func (p *Pool) take(k key, negotiates bool) *link {
	for {
		l := p.pop(k, negotiates)
		if l == nil {
			return nil
		}
		_ = l.SetReadDeadline(time.Now()) // ends the read in watch; if it fails, that read has failed too
		if <-l.usable && l.SetDeadline(time.Time{}) == nil {
			return l
		}
		_ = l.Close() // the node has closed it
	}
}

// pop prefers a connection that has negotiated if, and only if, the caller needs that.
func (p *Pool) pop(k key, negotiates bool) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.idle[k]
	if len(all) == 0 {
		return nil
	}
	i := slices.IndexFunc(all, func(l *link) bool { return (l.versions != nil) == negotiates })
	i = max(i, 0)
	l := all[i]
	p.idle[k] = slices.Delete(all, i, i+1)
	return l
}

func (p *Pool) put(k key, l *link, limit time.Duration) {
	l.usable = make(chan bool, 1)
	if l.SetReadDeadline(time.Now().Add(limit)) != nil || !p.add(k, l) {
		_ = l.Close() // no request is in flight
		return
	}
	go p.watch(k, l)
}

func (p *Pool) add(k key, l *link) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle[k]) >= maxIdle {
		return false
	}
	if p.idle == nil {
		p.idle = map[key][]*link{}
	}
	p.idle[k] = append(p.idle[k], l)
	return true
}

// watch reads from an idle connection until the node closes it, it expires, or take interrupts the read.
func (p *Pool) watch(k key, l *link) {
	_, err := l.Read(make([]byte, 1))
	if p.remove(k, l) {
		_ = l.Close() // no request is in flight
		return
	}
	l.usable <- errors.Is(err, os.ErrDeadlineExceeded)
}

// remove reports whether the connection was still in the pool.
func (p *Pool) remove(k key, l *link) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.idle[k], l)
	if i >= 0 {
		p.idle[k] = slices.Delete(p.idle[k], i, i+1)
	}
	return i >= 0
}

// Close closes the idle connections. Those in use are closed when their callers are done.
func (p *Pool) Close() {
	p.mu.Lock()
	all := p.idle
	p.idle = nil
	p.closed = true
	p.mu.Unlock()
	for _, links := range all {
		for _, l := range links {
			_ = l.Close() // no request is in flight
		}
	}
}
