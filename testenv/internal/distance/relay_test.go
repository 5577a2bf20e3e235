package distance

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"
)

// dialRelay returns a connection to a new relay.
func dialRelay(t *testing.T, roundTrip time.Duration, to func(*net.TCPConn) (netip.AddrPort, error)) *net.TCPConn {
	t.Helper()
	r, err := startRelay(roundTrip, to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.close)
	conn, err := net.DialTCP("tcp", nil, r.listener.Addr().(*net.TCPAddr))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		t.Fatal(err)
	}
	return conn
}

// echoServer returns the destination of a server that echoes one connection.
func echoServer(t *testing.T) func(*net.TCPConn) (netip.AddrPort, error) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_, _ = io.Copy(conn, conn)
	}()
	return func(*net.TCPConn) (netip.AddrPort, error) { return netip.ParseAddrPort(listener.Addr().String()) }
}

// A busy host can only add time, so this test checks only the lower bound.
func TestRelay_DelaysHandshakeAndEachExchange(t *testing.T) {
	const roundTrip = 50 * time.Millisecond
	start := time.Now()
	conn := dialRelay(t, roundTrip, echoServer(t))
	for exchanges := 1; exchanges <= 3; exchanges++ {
		message := []byte("ping")
		if _, err := conn.Write(message); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(conn, message); err != nil {
			t.Fatal(err)
		}
		want := time.Duration(exchanges+1) * roundTrip
		if got := time.Since(start); got < want {
			t.Errorf("exchange %d: got a response after %s, want at least %s", exchanges, got, want)
		}
	}
}

func TestRelay_DeliversAllDataBeforeEndOfStream(t *testing.T) {
	sent := make([]byte, 16*chunkSize)
	rand.Read(sent)
	conn := dialRelay(t, 50*time.Millisecond, echoServer(t))
	if _, err := conn.Write(sent); err != nil {
		t.Fatal(err)
	}
	if err := conn.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(conn)
	if err != nil || !bytes.Equal(got, sent) {
		t.Errorf("got %d bytes and error %v, want the %d bytes that were sent", len(got), err, len(sent))
	}
}

func TestRelay_ClosesConnectionThatWasNotRedirected(t *testing.T) {
	conn := dialRelay(t, 0, originalDestination)
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the end of the stream", err)
	}
}
