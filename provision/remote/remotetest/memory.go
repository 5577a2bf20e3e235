package remotetest

import (
	"context"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// Listener is an in-memory net.Listener, and the dialer for it. Tests use it with testing/synctest, whose clock
// stands still while a goroutine waits for a real socket. Create it inside the bubble.
type Listener struct {
	address address
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

// NewListener returns a Listener for hostport. Use a name in the domain .invalid, which no real dialer resolves.
func NewListener(hostport string) *Listener {
	return &Listener{address: address(hostport), conns: make(chan net.Conn), closed: make(chan struct{})}
}

// Accept waits for the next connection.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close refuses new connections. Existing connections stay open.
func (l *Listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr returns the address that was passed to NewListener.
func (l *Listener) Addr() net.Addr { return l.address }

// DialContext connects to the listener. It refuses connections to any other address.
func (l *Listener) DialContext(ctx context.Context, network, to string) (net.Conn, error) {
	return Network{l}.DialContext(ctx, network, to)
}

// Dial is DialContext without a context, as sarama's proxy setting requires.
func (l *Listener) Dial(network, to string) (net.Conn, error) {
	return l.DialContext(context.Background(), network, to)
}

// Network is a dialer for several listeners.
type Network []*Listener

// DialContext connects to the listener at the given address, and refuses unknown addresses.
func (n Network) DialContext(ctx context.Context, network, to string) (net.Conn, error) {
	for _, l := range n {
		if l.address != address(to) {
			continue
		}
		client, server := Pipe(to)
		select {
		case l.conns <- server:
			return client, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-l.closed:
		}
	}
	return nil, &net.OpError{Op: "dial", Net: network, Addr: address(to), Err: syscall.ECONNREFUSED}
}

type address string

const clientAddress address = "client.invalid:1"

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

// Pipe returns both ends of an in-memory connection to hostport. Unlike net.Pipe, it buffers writes, because both ends of
// an SSH connection write before they read, and TLS sends an alert while its peer is writing.
func Pipe(hostport string) (client, server net.Conn) {
	a, b := newStream(), newStream()
	return &memoryConn{in: a, out: b, local: clientAddress, remote: address(hostport)}, &memoryConn{in: b, out: a, local: address(hostport), remote: clientAddress}
}

// memoryConn is one end of a connection.
type memoryConn struct {
	in, out       *stream
	local, remote address
}

// stream holds the bytes in transit in one direction. It has a single reader.
type stream struct {
	mu       sync.Mutex
	data     []byte
	closed   bool
	deadline time.Time
	changed  chan struct{}
}

func newStream() *stream { return &stream{changed: make(chan struct{}, 1)} }

// update changes the stream and wakes its reader.
func (s *stream) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (c *memoryConn) Read(p []byte) (int, error) {
	for s := c.in; ; {
		s.mu.Lock()
		n, closed, deadline := copy(p, s.data), s.closed, s.deadline
		s.data = s.data[n:]
		s.mu.Unlock()
		var expired <-chan time.Time
		switch {
		case n > 0 || len(p) == 0:
			return n, nil
		case closed:
			return 0, io.EOF
		case !deadline.IsZero():
			expired = time.After(time.Until(deadline))
		}
		select {
		case <-s.changed:
		case <-expired:
			return 0, &net.OpError{Op: "read", Net: "tcp", Addr: c.remote, Err: os.ErrDeadlineExceeded}
		}
	}
}

func (c *memoryConn) Write(p []byte) (n int, err error) {
	c.out.update(func() {
		if c.out.closed {
			err = &net.OpError{Op: "write", Net: "tcp", Addr: c.remote, Err: syscall.EPIPE}
			return
		}
		c.out.data, n = append(c.out.data, p...), len(p)
	})
	return n, err
}

func (c *memoryConn) Close() error {
	c.in.update(func() { c.in.closed = true })
	c.out.update(func() { c.out.closed = true })
	return nil
}

func (c *memoryConn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.deadline = t })
	return nil
}

func (c *memoryConn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *memoryConn) SetWriteDeadline(time.Time) error { return nil } // writes never block
func (c *memoryConn) LocalAddr() net.Addr              { return c.local }
func (c *memoryConn) RemoteAddr() net.Addr             { return c.remote }
