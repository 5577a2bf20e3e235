package remote_test

import (
	"context"
	"net"
	"testing"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	limits "weir/provision/remote/timeout"
)

func TestPool_MeasuresDistance(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	ctx := limits.WithDistance(t.Context(), new(limits.Distance))
	if err := newPool(t, remote.WithDialer(delaying{})).Connect(ctx, server.Host()); err != nil {
		t.Fatal(err)
	}
	if got := limits.Factor(ctx); got < 1.5 { // a busy host can only increase it
		t.Errorf("got the factor %v, want at least 1.5", got)
	}
}

// delaying is a dialer whose connections delay each write by 50 ms.
type delaying struct{}

func (delaying) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	return delayed{conn}, err
}

type delayed struct{ net.Conn }

func (c delayed) Write(p []byte) (int, error) {
	time.Sleep(50 * time.Millisecond)
	return c.Conn.Write(p)
}
