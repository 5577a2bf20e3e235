package remotetest

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
)

// Here connects to this computer alone: machines that tests only name have addresses of somebody else's.
type LoopbackDialer struct{}

// DialContext connects to a loopback address, and refuses any other.
func (LoopbackDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if to, err := netip.ParseAddrPort(address); err != nil || !to.Addr().IsLoopback() {
		return nil, fmt.Errorf("%s is not on this computer", address)
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// Serve serves each connection with handle until the test ends, and returns its address.
func Serve(t testing.TB, handle func(net.Conn)) (address string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close() //nolint:errcheck // the test looks at the other end
				handle(conn)
			}()
		}
	}()
	return listener.Addr().String()
}
