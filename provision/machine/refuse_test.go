package machine

import (
	"maps"
	"net"
	"slices"
	"testing"

	"weir/testenv/child"
)

// port returns a local address that accepts connections.
func port(t *testing.T, network, host string) string {
	t.Helper()
	l, err := net.Listen(network, net.JoinHostPort(host, "0"))
	if err != nil {
		t.Skipf("this computer has no %s: %v", network, err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

func TestUnreachable_TreatsRefusalAsReachable(t *testing.T) {
	const unknown, odd = "no-such-machine.invalid:9092", "it's; touch /tmp/pwned:1"
	addresses := []string{
		port(t, "tcp4", "127.0.0.1"), child.Address(t), port(t, "tcp6", "::1"), unknown, odd,
	}
	unreachable, err := Unreachable(t.Context(), localRunner{}, addresses)
	if err != nil || !slices.Equal(unreachable, []string{odd, unknown}) {
		t.Errorf("got %q, error %v; want the names that lead nowhere", unreachable, err)
	}
	if unreachable, err := Unreachable(t.Context(), localRunner{}, nil); err != nil || unreachable != nil {
		t.Errorf("without addresses: got %q, error %v", unreachable, err)
	}
}

func TestReach_TellsAcceptedFromRefused(t *testing.T) {
	open, closed := port(t, "tcp4", "127.0.0.1"), child.Address(t)
	got, err := Reach(t.Context(), localRunner{}, []string{open, closed})
	if want := map[string]bool{open: true, closed: false}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, error %v; want %v", got, err, want)
	}
}

func TestRefuse_RequiresSpaceOnlyForMissingRelease(t *testing.T) {
	want := broker()
	want.Requires.Space = []Space{{Path: ReleaseDir, Bytes: 256 << 20}}
	is := settled(want)
	is.Free[ReleaseDir] = 255 << 20
	if err := Refuse("weir-1", want, is); err != nil {
		t.Errorf("with its release there: %v", err)
	}
	is.Releases = nil
	const wantErr = "machine weir-1: no changes were made: /opt/weir/releases has only 255 MiB free (expected at least 256 MiB); free up space or mount a larger disk"
	if err := Refuse("weir-1", want, is); err == nil || err.Error() != wantErr {
		t.Errorf("without its release:\n got %v\nwant %s", err, wantErr)
	}
	is.Free[ReleaseDir] += 1 << 20
	if err := Refuse("weir-1", want, is); err != nil {
		t.Errorf("with room: %v", err)
	}
}
