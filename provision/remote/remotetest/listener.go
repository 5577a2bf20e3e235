package remotetest

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
)

// LoopbackDialer dials only loopback addresses. The made-up machine addresses in tests could belong to real
// hosts, which must not be contacted.
type LoopbackDialer struct{}

// DialContext connects to address if it is a loopback address, and fails otherwise.
func (LoopbackDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if to, err := netip.ParseAddrPort(address); err != nil || !to.Addr().IsLoopback() {
		return nil, fmt.Errorf("%s is not a loopback address", address)
	}
	return (&net.Dialer{}).DialContext(ctx, network, address)
}

// Serve listens on a loopback port until the test ends and calls handle for each connection. It returns the
// listener's address.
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
				defer conn.Close() // the test checks the client side
				handle(conn)
			}()
		}
	}()
	return listener.Addr().String()
}
