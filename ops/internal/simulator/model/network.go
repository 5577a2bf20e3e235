package model

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
)

var _ remote.Machines = (*World)(nil)

// On returns the connection to the machine at a host's address.
func (w *World) On(h remote.Host) remote.Connection { return connection{w, h} }

// Connect returns an error if the machine is unreachable.
func (w *World) Connect(_ context.Context, h remote.Host) error {
	defer w.enter()()
	_, err := w.reach(h)
	return err
}

// ScanKey fails, because the model has no SSH.
func (w *World) ScanKey(context.Context, remote.Host) (ssh.PublicKey, error) {
	return nil, errors.ErrUnsupported
}

// Close does nothing, because a world outlives the commands that use it.
func (w *World) Close() error { return nil }

var errKilled = errors.New("weir was killed")

func (s *state) reach(h remote.Host) (*machine, error) {
	if s.severed {
		return nil, errKilled
	}
	m := s.machineAt(h.Address)
	if m == nil || m.lost {
		return nil, &remote.ConnectError{Machine: h.Name, Address: h.Address + ":22", Err: &remote.UnreachableError{Err: syscall.EHOSTUNREACH}}
	}
	return m, nil
}

// connection stands in for an SSH connection.
type connection struct {
	world *World
	host  remote.Host
}

func (c connection) Machine() string { return c.host.Name }

func (c connection) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if err := c.world.Connect(ctx, c.host); err != nil {
		return nil, err
	}
	return c.world.DialContext(ctx, network, address)
}

// DialContext connects to a listener of a node.
func (w *World) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	defer w.enter()()
	failed := func(err error) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: addr(address), Err: err}
	}
	n, l := w.listening(address)
	switch m := w.machineAt(listenerAt("", address).host); {
	case ctx.Err() != nil:
		return failed(ctx.Err())
	case w.severed || m == nil || m.lost:
		return failed(syscall.EHOSTUNREACH)
	case n == nil:
		if conn := w.dialMember(address); conn != nil {
			return conn, nil
		}
		return failed(syscall.ECONNREFUSED)
	}
	client, server := socketPair(address)
	go w.serve(server, n, l, n.stores)
	return client, nil
}

type addr string

func (addr) Network() string  { return "tcp" }
func (a addr) String() string { return string(a) }

// socket is one end of a connection. Unlike net.Pipe, it buffers writes, which TLS needs to send an alert while its
// peer is writing.
type socket struct {
	in, out *buffer
	remote  addr
}

// buffer holds the bytes in transit in one direction.
type buffer struct {
	mu       sync.Mutex
	data     []byte
	closed   bool
	deadline time.Time
	// signal wakes the reader.
	signal chan struct{}
}

func socketPair(address string) (client, server *socket) {
	a, b := &buffer{signal: make(chan struct{}, 1)}, &buffer{signal: make(chan struct{}, 1)}
	return &socket{a, b, addr(address)}, &socket{b, a, "client"}
}

// update changes the buffer and wakes its reader.
func (b *buffer) update(change func()) {
	b.mu.Lock()
	change()
	b.mu.Unlock()
	select {
	case b.signal <- struct{}{}:
	default:
	}
}

func (s *socket) Read(p []byte) (int, error) {
	for b := s.in; ; {
		b.mu.Lock()
		n, closed, deadline := copy(p, b.data), b.closed, b.deadline
		b.data = b.data[n:]
		b.mu.Unlock()
		switch {
		case n > 0:
			return n, nil
		case closed:
			return 0, io.EOF
		case deadline.IsZero():
			<-b.signal
			continue
		}
		timer := time.NewTimer(time.Until(deadline))
		select {
		case <-b.signal:
			timer.Stop()
		case <-timer.C:
			return 0, os.ErrDeadlineExceeded
		}
	}
}

func (s *socket) Write(p []byte) (n int, err error) {
	s.out.update(func() {
		if s.out.closed {
			err = &net.OpError{Op: "write", Net: "tcp", Addr: s.remote, Err: syscall.EPIPE}
			return
		}
		s.out.data, n = append(s.out.data, p...), len(p)
	})
	return n, err
}

func (s *socket) Close() error {
	s.in.update(func() { s.in.closed = true })
	s.out.update(func() { s.out.closed = true })
	return nil
}

func (s *socket) SetReadDeadline(t time.Time) error {
	s.in.update(func() { s.in.deadline = t })
	return nil
}

func (s *socket) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }
func (s *socket) LocalAddr() net.Addr              { return addr("local") }
func (s *socket) RemoteAddr() net.Addr             { return s.remote }
