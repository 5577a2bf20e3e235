package remote_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
)

func echo(conn net.Conn) { _, _ = io.Copy(conn, conn) }

// quiet returns a handler that holds the connection open and idle until the test ends.
func quiet(t *testing.T) func(net.Conn) {
	return func(net.Conn) { <-t.Context().Done() }
}

// srvr mimics ZooKeeper's handling of a four-letter word: it responds once and closes the connection.
func srvr(conn net.Conn) {
	word := make([]byte, 4)
	if _, err := io.ReadFull(conn, word); err == nil {
		_, _ = io.WriteString(conn, "Mode: leader\n")
	}
}

func TestForward(t *testing.T) {
	t.Parallel()
	client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "kafka-1"}))
	open := func(t *testing.T, address string) net.Conn {
		t.Helper()
		conn, err := client.DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	t.Run("carries requests and responses with deadlines", func(t *testing.T) {
		address := remotetest.Serve(t, echo)
		conn := open(t, address)
		if got := conn.RemoteAddr().String(); got != address {
			t.Errorf("remote address: got %s, want %s", got, address)
		}
		answers := bufio.NewReader(conn)
		for range 100 { // set a new deadline before each operation, as sarama does
			if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
				t.Fatal(err)
			}
			_, _ = io.WriteString(conn, "hello\n")
			if line, err := answers.ReadString('\n'); err != nil || line != "hello\n" {
				t.Fatalf("got %q, %v", line, err)
			}
		}
	})
	t.Run("delivers all data sent before the peer closed", func(t *testing.T) {
		conn := open(t, remotetest.Serve(t, srvr))
		_, _ = io.WriteString(conn, "srvr")
		if got, err := io.ReadAll(conn); err != nil || string(got) != "Mode: leader\n" {
			t.Errorf("got %q, %v", got, err)
		}
	})
	t.Run("recovers after a read deadline", func(t *testing.T) {
		conn := open(t, remotetest.Serve(t, echo))
		_ = conn.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		_, err := conn.Read(make([]byte, 1))
		var timeout net.Error
		if !errors.Is(err, os.ErrDeadlineExceeded) || !errors.As(err, &timeout) || !timeout.Timeout() {
			t.Errorf("got %v, want a timeout", err)
		}
		_ = conn.SetReadDeadline(time.Time{})
		_, _ = conn.Write([]byte("x"))
		if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
			t.Errorf("after the deadline: %v", err)
		}
	})
	t.Run("times out a write if the peer does not read", func(t *testing.T) {
		conn := open(t, remotetest.Serve(t, quiet(t)))
		_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
		_, err := io.Copy(conn, endless{})
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
	t.Run("names the machine and the address that refused", func(t *testing.T) {
		address := net.JoinHostPort("127.0.0.1", port(child.Port(t)))
		_, err := client.DialContext(t.Context(), "tcp", address)
		if !as[*ssh.OpenChannelError](err) || !strings.Contains(err.Error(), "via machine kafka-1") || !strings.Contains(err.Error(), address) {
			t.Errorf("got %v", err)
		}
	})
	t.Run("reports that forwarding is disabled", func(t *testing.T) {
		strict := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{NoForwarding: true}))
		_, err := strict.DialContext(t.Context(), "tcp", "127.0.0.1:1")
		if !remote.ForwardingDenied(err) || !strings.Contains(err.Error(), "AllowTcpForwarding") || !strings.Contains(remote.Reason(err), "DisableForwarding") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("closes with the SSH connection", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		conn, err := remotetest.Dial(t, server).DialContext(t.Context(), "tcp", remotetest.Serve(t, quiet(t)))
		if err != nil {
			t.Fatal(err)
		}
		server.DropConnections()
		mustEnd(t, func() {
			if n, err := conn.Read(make([]byte, 1)); err == nil {
				t.Errorf("read %d bytes", n)
			}
		})
	})
	t.Run("is not opened when the machine hangs", func(t *testing.T) {
		server := remotetest.Start(t, remotetest.Config{})
		client := remotetest.Dial(t, server)
		defer server.Pause()()
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		if _, err := client.DialContext(ctx, "tcp", "127.0.0.1:1"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

// recorder is a dialer that counts its calls and fails unless open is set.
type recorder struct {
	open  bool
	calls atomic.Int32
}

func (r *recorder) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	r.calls.Add(1)
	if !r.open {
		return nil, errors.New("closed way")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func TestVia(t *testing.T) {
	t.Parallel()
	address := remotetest.Serve(t, srvr)
	dial := func(t *testing.T, r *remote.FallbackDialer) {
		t.Helper()
		conn, err := r.DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
	}
	t.Run("dials directly if possible", func(t *testing.T) {
		direct, through := &recorder{open: true}, &recorder{open: true}
		synctest.Test(t, func(t *testing.T) { dial(t, remote.Via(direct, through)) })
		if direct.calls.Load() != 1 || through.calls.Load() != 0 {
			t.Errorf("asked %d and %d times, want 1 and 0", direct.calls.Load(), through.calls.Load())
		}
	})
	t.Run("remembers the route that worked", func(t *testing.T) {
		direct, through := &recorder{}, &recorder{open: true}
		reach := remote.Via(direct, through)
		dial(t, reach)
		dial(t, reach)
		if direct.calls.Load() != 1 || through.calls.Load() != 2 {
			t.Errorf("asked %d and %d times, want 1 and 2", direct.calls.Load(), through.calls.Load())
		}
	})
	t.Run("fails if there is no other route", func(t *testing.T) {
		if conn, err := remote.Via(&recorder{}).DialContext(t.Context(), "tcp", address); err == nil {
			t.Errorf("got the connection %v, want an error", conn)
		}
	})
	t.Run("does not wait for an unresponsive machine", func(t *testing.T) {
		dial(t, remote.Via(&recorder{}, never{}, &recorder{open: true}))
	})
	t.Run("falls back when the remembered route fails", func(t *testing.T) {
		direct, through := &recorder{}, &recorder{open: true}
		reach := remote.Via(direct, through)
		dial(t, reach)
		direct.open, through.open = true, false
		dial(t, reach)
	})
	t.Run("reports why each route failed", func(t *testing.T) {
		client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "kafka-1"}))
		_, err := remote.Via(&recorder{}, client).DialContext(t.Context(), "tcp", net.JoinHostPort("127.0.0.1", port(child.Port(t))))
		if err == nil || !strings.Contains(err.Error(), "closed way") || !strings.Contains(err.Error(), "connection refused") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("times out an unresponsive direct dial", func(t *testing.T) {
		client := remotetest.Dial(t, remotetest.Start(t, remotetest.Config{}))
		dial(t, remote.Via(never{}, client))
	})
}

type never struct{}

func (never) DialContext(ctx context.Context, _, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}
