package remote_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"weir/provision/remote"
)

// dialled is a dialer that records the addresses and never connects.
type dialled []string

var errNotDialled = errors.New("nothing is dialled here")

func (d *dialled) DialContext(_ context.Context, _, address string) (net.Conn, error) {
	*d = append(*d, address)
	return nil, errNotDialled
}

func networks(own ...string) remote.Networks {
	return func() ([]net.Addr, error) {
		var all []net.Addr
		for _, text := range own {
			ip, network, err := net.ParseCIDR(text)
			if err != nil {
				return nil, err
			}
			all = append(all, &net.IPNet{IP: ip, Mask: network.Mask})
		}
		return all, nil
	}
}

func TestDirect_RequiresLocalContainerNetwork(t *testing.T) {
	for _, c := range []struct {
		name      string
		own       remote.Networks
		container bool
		want      bool
	}{
		{"container network exists", networks("127.0.0.1/8", "192.168.1.20/24", "172.30.77.1/24"), true, true},
		{"no network contains the address", networks("127.0.0.1/8", "192.168.1.20/24"), true, false},
		{"an unrelated network contains the address", networks("172.30.77.20/24"), true, false},
		{"a larger network contains the address", networks("172.30.4.9/16"), true, false},
		{"a real machine is always dialed", networks("192.168.1.20/24"), false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			var direct, ssh dialled
			h := remote.Host{Name: "weir-1", Address: "172.30.77.11", Container: c.container, Password: "p", InsecureIgnoreHostKey: true}
			_, err := remote.Direct(&direct, c.own, h).DialContext(t.Context(), "tcp", "172.30.77.11:9092")
			_, sshErr := remote.Dial(t.Context(), h, remote.WithDialer(&ssh), remote.WithNetworks(c.own))
			for _, got := range []struct {
				dialled dialled
				err     error
				address string
			}{{direct, err, "172.30.77.11:9092"}, {ssh, sshErr, "172.30.77.11:22"}} {
				if slices.Contains(got.dialled, got.address) != c.want || errors.Is(got.err, remote.ErrNoNetwork) == c.want {
					t.Errorf("dialled %v, %v; want %s dialled: %t", got.dialled, got.err, got.address, c.want)
				}
			}
			if advised := strings.Contains(sshErr.Error(), "sshd is listening: ssh"); advised != c.want {
				t.Errorf("says to try ssh: %t, want %t: %v", advised, c.want, sshErr)
			}
		})
	}
}

func TestPresent_FailsFastForMissingContainer(t *testing.T) {
	h := remote.Host{Name: "weir-1", Address: "172.30.77.11", Container: true, Password: "p", InsecureIgnoreHostKey: true}
	for state, advice := range map[string]string{"missing": "`ops repair`", "stopped": "`ops repair`", "paused": "docker unpause", "": ""} {
		var there, others dialled
		d := remote.WithContainerCheck(&there, func(_ context.Context, address string) string {
			if address != h.Address {
				t.Errorf("asked of %q", address)
			}
			return state
		})
		own := networks("172.30.77.1/24")
		if state != "" { // without the check, the pool would retry for 3 s
			pool := remote.NewPool(remote.WithDialer(d), remote.WithNetworks(own))
			defer pool.Close() // no connection was opened
			_, err := pool.Get(t.Context(), h)
			if err == nil || !strings.Contains(err.Error(), "container is "+state) || !strings.Contains(err.Error(), advice) {
				t.Errorf("%q: got %v, want it said, and %q", state, err, advice)
			}
		}
		var err error
		synctest.Test(t, func(t *testing.T) { // the direct attempt must not lose its head start on a busy host
			_, err = remote.Via(remote.Direct(d, own, h), &others).DialContext(t.Context(), "tcp", "172.30.77.11:9092")
		})
		if dials := len(there) + len(others); err == nil || (dials > 0) != (state == "") {
			t.Errorf("%q: %d dials, %v", state, dials, err)
		}
	}
}
