package remote_test

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/remote"
)

// distant is a route whose dials take a fixed time.
type distant struct {
	delay time.Duration
	err   error
	calls atomic.Int32
}

func (d *distant) DialContext(ctx context.Context, _, _ string) (net.Conn, error) {
	d.calls.Add(1)
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(d.delay):
	}
	if d.err != nil {
		return nil, d.err
	}
	conn, _ := net.Pipe()
	return conn, nil
}

// dialTime returns the virtual time that a dial takes.
func dialTime(t *testing.T, d remote.Dialer, address string) (time.Duration, error) {
	started := time.Now()
	_, err := d.DialContext(t.Context(), "tcp", address)
	return time.Since(started), err
}

func TestRoutes_DroppedDirectConnection(t *testing.T) {
	const roundTrip = 100 * time.Millisecond
	t.Run("delays only the first dial to a host, by the head start", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute) // ends the direct attempts
			var routes remote.Routes
			machine := remote.NamedTunnel{Dialer: &distant{delay: roundTrip}, Name: "a"}
			for _, c := range []struct {
				address string
				want    time.Duration
			}{{"a:9092", roundTrip + 50*time.Millisecond}, {"a:9092", roundTrip}, {"a:2181", roundTrip}} {
				if got, err := dialTime(t, routes.Via(never{}, machine), c.address); err != nil || got != c.want {
					t.Errorf("%s: got %v after %v, want a connection after %v", c.address, err, got, c.want)
				}
			}
		})
	})
	t.Run("delays only the first poll of a stopped server", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute)
			dialer := remote.Via(never{}, &distant{delay: roundTrip, err: syscall.ECONNREFUSED})
			_, _ = dialTime(t, dialer, "a:9092")
			if got, err := dialTime(t, dialer, "a:9092"); !remote.NotListening(err) || got >= 2*roundTrip {
				t.Errorf("got %v after %v, want a refusal after one round trip", err, got)
			}
		})
	})
}

func TestRoutes_PreferDirectConnectionThatLosesRace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var routes remote.Routes
		direct := &distant{delay: 300 * time.Millisecond}
		dialer := routes.Via(direct, remote.NamedTunnel{Dialer: &distant{}, Name: "a"})
		if _, err := dialTime(t, dialer, "a:9092"); err != nil || !routes.Tunneled("a:9092") {
			t.Fatalf("got %v, want a tunneled connection", err)
		}
		time.Sleep(time.Second)
		if _, err := dialTime(t, dialer, "a:9092"); err != nil || routes.Tunneled("a:9092") || direct.calls.Load() != 2 {
			t.Errorf("got %v after %d direct dials, want a second direct connection", err, direct.calls.Load())
		}
	})
}

func TestRoutes_RefusedLoginIsNotBlamedOnTarget(t *testing.T) {
	refused := &remote.ConnectError{Machine: "a", Err: &remote.UnreachableError{Err: syscall.ECONNREFUSED}}
	_, err := remote.Via(&distant{err: refused}).DialContext(t.Context(), "tcp", "a:9092")
	if want := "cannot reach a:9092: SSH connection refused"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %q", err, want)
	}
}
