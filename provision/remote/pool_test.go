package remote_test

import (
	"context"
	"errors"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func port(n int) string { return strconv.Itoa(n) }

func newPool(t *testing.T, opts ...remote.Option) *remote.Pool {
	t.Helper()
	pool := remote.NewPool(opts...)
	t.Cleanup(func() { _ = pool.Close() })
	return pool
}

func TestPoolSharesOneConnection(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	pool := newPool(t)
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			client, err := pool.Get(t.Context(), server.Host())
			if err != nil {
				t.Error(err)
				return
			}
			mustRun(t, client)
		})
	}
	all.Wait()
	if got := server.Dialled(); got != 1 {
		t.Errorf("got %d connections, want 1", got)
	}
	other := server.Host()
	other.SudoPassword = "another"
	if _, err := pool.Get(t.Context(), other); err != nil || server.Dialled() != 2 {
		t.Errorf("another Host: got %d connections, %v; want 2", server.Dialled(), err)
	}
}

func TestPoolSharesTheJumpHost(t *testing.T) {
	bastion := remotetest.Start(t, remotetest.Config{Name: "bastion"})
	jump := bastion.Host()
	pool := newPool(t)
	var all sync.WaitGroup
	for range 10 {
		inner := remotetest.Start(t, remotetest.Config{}).Host()
		inner.Jump = &jump
		all.Go(func() { mustRun(t, pool.On(inner)) })
	}
	all.Wait()
	if got := bastion.Dialled(); got != 1 {
		t.Errorf("got %d connections to the bastion, want 1", got)
	}
}

func TestPool_Redials(t *testing.T) {
	t.Run("after the connection broke", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		pool := newPool(t)
		machine := pool.On(server.Host())
		mustRun(t, machine)
		client, _ := pool.Get(t.Context(), server.Host())
		server.DropConnections()
		<-client.Done()
		mustRun(t, machine)
		if got := server.Dialled(); got != 2 {
			t.Errorf("got %d connections, want 2", got)
		}
	})
	t.Run("after sshd refused", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		flaky := &failing{left: 2, err: &net.OpError{Op: "dial", Err: errors.New("refused")}}
		mustRun(t, newPool(t, remote.WithDialer(flaky)).On(server.Host()))
	})
	t.Run("not if the name does not resolve", func(t *testing.T) {
		missing := &failing{left: 100, err: &net.DNSError{Err: "no such host", IsNotFound: true}}
		_, err := newPool(t, remote.WithDialer(missing)).Get(t.Context(), remotetest.Start(t, remotetest.Config{}).Host())
		if !as[*remote.UnreachableError](err) || missing.left != 99 {
			t.Errorf("got %v after %d tries, want 1", err, 100-missing.left)
		}
	})
	t.Run("not if the host key is wrong", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		h := server.Host()
		h.HostKey = remotetest.AuthorizedKeys(first(newKey(t, "")))
		_, err := newPool(t).Get(t.Context(), h)
		if !as[*remote.HostKeyError](err) || server.Dialled() != 1 {
			t.Errorf("got %v after %d tries, want 1", err, server.Dialled())
		}
	})
}

func TestPool_HonorsEachCallersContext(t *testing.T) {
	mute := remotetest.Start(t, remotetest.Config{Unresponsive: true})
	pool := newPool(t)
	patient := make(chan error, 1)
	patientCtx, giveUp := context.WithCancel(t.Context())
	go func() { _, err := pool.Get(patientCtx, mute.Host()); patient <- err }()
	eventually(t, "the first one dials", func() bool { return mute.Dialled() == 1 })

	hasty, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := pool.Get(hasty, mute.Host()); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the hasty one: got %v", err)
	}
	select {
	case err := <-patient:
		t.Fatalf("the hasty one ended the patient one's dialling: %v", err)
	default:
	}
	giveUp()
	if err := <-patient; !errors.Is(err, context.Canceled) {
		t.Errorf("the patient one: got %v", err)
	}
}

func TestPool_Close(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	pool := remote.NewPool()
	client, err := pool.Get(t.Context(), server.Host())
	if err != nil {
		t.Fatal(err)
	}
	_ = pool.Close()
	if err := client.Err(); !errors.Is(err, remote.ErrClosed) {
		t.Errorf("its connection: got %v, want ErrClosed", err)
	}
	if _, err := pool.Get(t.Context(), server.Host()); !errors.Is(err, remote.ErrClosed) {
		t.Errorf("got %v, want ErrClosed", err)
	}
}

// failing is a dialer that fails the first left calls.
type failing struct {
	left int
	err  error
}

func (f *failing) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if f.left > 0 {
		f.left--
		return nil, f.err
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func TestPool_WithSharesConnections(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	pool := newPool(t)
	for range 3 {
		borrowed := pool.With(remote.WithTimeouts(time.Minute, time.Minute))
		mustRun(t, borrowed.On(server.Host()))
		_ = borrowed.Close()
	}
	if got := server.Dialled(); got != 1 {
		t.Errorf("got %d logins, want 1", got)
	}
}

func TestPool_KeepsLoginThatCallerAbandoned(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	pool := newPool(t)
	resume := server.Pause()
	ctx, giveUp := context.WithCancel(t.Context())
	abandoned := make(chan error)
	go func() { abandoned <- pool.Connect(ctx, server.Host()) }()
	eventually(t, "the first caller dials", func() bool { return server.Dialled() == 1 })
	giveUp()
	<-abandoned
	resume()
	mustRun(t, pool.On(server.Host()))
	if got := server.Dialled(); got != 1 {
		t.Errorf("got %d logins, want 1", got)
	}
}

// rebooting is a dialer whose earlier connections look open, but are reset at their next write.
type rebooting struct{ boots atomic.Int32 }

func (r *rebooting) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &forgotten{Conn: conn, machine: r, boot: r.boots.Load()}, nil
}

type forgotten struct {
	net.Conn
	machine *rebooting
	boot    int32
}

func (c *forgotten) Write(p []byte) (int, error) {
	if c.machine.boots.Load() == c.boot {
		return c.Conn.Write(p)
	}
	return len(p), c.Conn.(*net.TCPConn).CloseRead()
}

func TestPool_RunsScriptAfterUnnoticedReboot(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	machine := new(rebooting)
	runner := newPool(t, remote.WithDialer(machine)).On(server.Host())
	mustRun(t, runner)
	machine.boots.Add(1)
	mustRun(t, runner)
	if got := server.Dialled(); got != 2 {
		t.Errorf("got %d logins, want 2", got)
	}
}

func TestPool_StaysBelowRateLimit(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{}).Host()
	synctest.Test(t, func(t *testing.T) {
		refusing := &distant{err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}}
		pool := newPool(t, remote.WithDialer(refusing))
		err := pool.Connect(t.Context(), h)
		if got := refusing.calls.Load(); got != 3 || !strings.Contains(err.Error(), "rate limit") {
			t.Errorf("got %v after %d attempts, want a hint at rate limits after 3", err, got)
		}
		poll := func(duration time.Duration) (attempts int32) {
			before := refusing.calls.Load()
			for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
				_ = pool.Connect(t.Context(), h)
			}
			return refusing.calls.Load() - before
		}
		poll(15 * time.Second)
		if got := poll(30 * time.Second); got < 3 || got > 5 {
			t.Errorf("got %d attempts in 30 s, want 3 to 5", got)
		}
	})
}

func TestPool_DoesNotRepeatRejectedLoginForEachCaller(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	h := server.Host()
	h.HostKey = remotetest.AuthorizedKeys(first(newKey(t, "")))
	pool := newPool(t)
	started := time.Now()
	for range 20 {
		if err := pool.Connect(t.Context(), h); !as[*remote.HostKeyError](err) {
			t.Fatalf("got %v, want a host key mismatch", err)
		}
	}
	allowed := 1 + int(time.Since(started)/(7500*time.Millisecond)) // more than 1 only on a stalled host
	if got := server.Dialled(); got > allowed {
		t.Errorf("got %d logins, want %d", got, allowed)
	}
}
