package remote

import (
	"context"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// refusingRecorder records the addresses that it refuses.
type refusingRecorder struct{ addresses []string }

func (r *refusingRecorder) DialContext(_ context.Context, _, address string) (net.Conn, error) {
	r.addresses = append(r.addresses, address)
	return nil, syscall.ECONNREFUSED
}

// Another machine may have the container's address on this host's network.
func TestDirect_DialsOnlyThePublishedPort(t *testing.T) {
	h := Host{Address: "172.30.77.11", Container: true, PublishedPort: 23102}
	var local, tunnel refusingRecorder
	direct := Direct(&local, func() ([]net.Addr, error) { return nil, nil }, h)
	_, _ = direct.DialContext(t.Context(), "tcp", "172.30.77.11:22")
	if _, err := Via(direct, &tunnel).DialContext(t.Context(), "tcp", "172.30.77.11:9092"); !AllRefused(err) {
		t.Errorf("got %v, want only the tunnel's refusal", err)
	}
	if !slices.Equal(local.addresses, []string{"127.0.0.1:23102"}) || !slices.Equal(tunnel.addresses, []string{"172.30.77.11:9092"}) {
		t.Errorf("got %v directly and %v through the tunnel", local, tunnel)
	}
	if got, want := h.SSHCommand(""), "HostKeyAlias=172.30.77.11 -p 23102 root@127.0.0.1"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}
