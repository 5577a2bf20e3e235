package subnet

import (
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"weir/provision/message/hint"
)

func TestLocal_BehindVPN_WithRoot(t *testing.T) {
	if addresses, _ := net.InterfaceAddrs(); len(addresses) > 2 {
		t.Fatalf("got addresses %v, want a network namespace with only loopback; run make e2e SUITE=root", addresses)
	}
	const private = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16"
	for _, c := range []struct{ name, routes, named, want string }{
		{"full tunnel", "0.0.0.0/1 128.0.0.0/1", "", "172.30.77.0/24"},
		{"full tunnel in smaller parts", "8.0.0.0/5 160.0.0.0/3 192.0.0.0/2", "", "172.30.77.0/24"},
		{"one private range", "0.0.0.0/1 128.0.0.0/1 172.16.0.0/12", "", "10.230.77.0/24"},
		{"all private ranges", private, "", "set " + RangeVariable},
		{"named range", private, "10.213.0.0/16", "10.213.77.0/24"},
		{"route within the named range", private + " 10.213.77.0/24", "10.213.0.0/16", "10.213.78.0/24"},
		{"public range", "", "11.1.0.0/16", "invalid " + RangeVariable},
		{"small range", "", "10.213.1.0/24", "invalid " + RangeVariable},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(RangeVariable, c.named)
			for route := range strings.FieldsSeq(c.routes) {
				changeRoute(t, "add", route)
				defer changeRoute(t, "del", route)
			}
			if got := chooseLocally(); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func changeRoute(t *testing.T, verb, route string) {
	if out, err := exec.Command("ip", "route", verb, route, "dev", "lo").CombinedOutput(); err != nil {
		t.Fatalf("ip route %s %s: %v: %s", verb, route, err, out)
	}
}

// chooseLocally returns the chosen subnet or the error.
func chooseLocally() string {
	r, err := Local()
	if err != nil {
		return err.Error()
	}
	chosen, err := r.Free(netip.MustParsePrefix("172.30.77.0/24"))
	if err != nil {
		return hint.Message(err)
	}
	return chosen.String()
}
