package child

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// ReservePort chooses from below the ephemeral range, which starts at 32768 on Linux and 49152 on macOS. The kernel
// could give an ephemeral port to any other process while the child is starting or restarting.
const (
	minPort      = 20000
	maxPort      = 30000
	portAttempts = 100
)

// ReservePort returns an unused TCP port on the loopback interface. Until the reservation is closed, no other call
// returns that port, even in another process: the UDP port with the same number serves as a lock.
func ReservePort() (port int, reservation io.Closer, err error) {
	for range portAttempts {
		port = minPort + rand.IntN(maxPort-minPort)
		if reservation, err = net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", port)); err != nil {
			continue
		}
		var probe net.Listener
		if probe, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			return port, reservation, probe.Close()
		}
		_ = reservation.Close()
	}
	return 0, nil, fmt.Errorf("no free port after %d attempts: %w", portAttempts, err)
}

// Port returns a port that is reserved until the test ends; see [ReservePort].
func Port(t testing.TB) int {
	t.Helper()
	port, reservation, err := ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = reservation.Close() })
	return port
}

// Address returns the loopback address of a [Port]. It refuses connections unless the test listens on it, whereas
// another test can take the ephemeral port of a closed listener.
func Address(t testing.TB) string {
	t.Helper()
	return fmt.Sprintf("127.0.0.1:%d", Port(t))
}

// HTTPServer returns an unstarted server on an [Address], for a test that closes it and expects refused connections.
func HTTPServer(t testing.TB, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := net.Listen("tcp", Address(t))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(handler)
	_ = server.Listener.Close()
	server.Listener = listener
	return server
}
