package model

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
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
	if m == nil || m.lost || m.partition == Hide {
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
	defer c.world.enter()()
	from, err := c.world.reach(c.host)
	if err != nil {
		return nil, err
	}
	return c.world.dial(ctx, network, address, from.routes)
}

// DialContext connects from the workstation to a listener of a node or of a ZooKeeper member.
func (w *World) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	defer w.enter()()
	return w.dial(ctx, network, address, func(m *machine) bool { return m.partition != Hide })
}

func (w *World) dial(ctx context.Context, network, address string, routes func(*machine) bool) (net.Conn, error) {
	failed := func(err error) (net.Conn, error) {
		to, _ := netip.ParseAddrPort(address)
		return nil, &net.OpError{Op: "dial", Net: network, Addr: net.TCPAddrFromAddrPort(to), Err: err}
	}
	switch m := w.machineAt(listenerAt("", address).host); {
	case ctx.Err() != nil:
		return failed(ctx.Err())
	case w.severed || m == nil || m.lost:
		return failed(syscall.EHOSTUNREACH)
	case !routes(m):
		return failed(os.ErrDeadlineExceeded)
	}
	client, server := remotetest.Pipe(address)
	if n, at := w.listening(address); n != nil {
		l := &link{Conn: client, call: call{w, n, at, ""}, stores: n.stores}
		l.start = sync.OnceFunc(func() { go l.serve(server) })
		l.timedOut.Store(n.frozen())
		return l, nil
	}
	m, listens := w.memberAt(address)
	if !listens {
		return failed(syscall.ECONNREFUSED)
	}
	l := &link{Conn: client, start: sync.OnceFunc(func() { go w.serveMember(server, m) })}
	l.timedOut.Store(m.frozen)
	return l, nil
}

// link is the client's end of a connection. The server starts with the first write, so that [link.Resume] can precede it.
type link struct {
	net.Conn
	// call has no principal until the client is authenticated. It is empty for a ZooKeeper member.
	call   call
	stores *stores
	start  func()
	// timedOut is true once the server will send nothing more.
	timedOut atomic.Bool
}

func (l *link) Write(p []byte) (int, error) {
	if l.timedOut.Load() {
		return len(p), nil
	}
	l.start()
	return l.Conn.Write(p)
}

func (l *link) Read(p []byte) (n int, err error) {
	if !l.timedOut.Load() {
		n, err = l.Conn.Read(p)
	}
	if l.timedOut.Load() {
		return 0, &net.OpError{Op: "read", Net: "tcp", Addr: l.RemoteAddr(), Err: os.ErrDeadlineExceeded}
	}
	return n, err
}
