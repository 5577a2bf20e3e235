package subnet

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"testing"

	"weir/ops/internal/exit"
)

func TestFree_AvoidsRoutedNetworks(t *testing.T) {
	for _, c := range []struct {
		name, own string
		routes    []string
		want      string
	}{
		{"the first choice", "192.168.1.20/24", []string{"192.168.1.0/24", "10.0.0.0/8"}, "172.30.77.0/24"},
		{"a route matches it", "192.168.1.20/24", []string{"172.30.77.0/24"}, "172.22.77.0/24"},
		{"a route covers it", "192.168.1.20/24", []string{"172.16.0.0/12"}, "10.230.77.0/24"},
		{"a route overlaps it", "192.168.1.20/24", []string{"172.30.77.128/25"}, "172.22.77.0/24"},
		{"this host is in it", "172.30.77.20/24", []string{"172.30.77.0/24"}, "172.22.77.0/24"},
		{"an existing container network", "172.30.77.1/24", []string{"172.30.77.0/24"}, "172.30.77.0/24"},
		{"no free subnet", "192.168.1.20/24", []string{"172.16.0.0/12", "10.0.0.0/8", "192.168.0.0/16"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			ip, network, err := net.ParseCIDR(c.own)
			if err != nil {
				t.Fatal(err)
			}
			r := Routing{InterfaceAddrs: []net.Addr{&net.IPNet{IP: ip, Mask: network.Mask}}}
			for _, to := range c.routes {
				r.Routes = append(r.Routes, netip.MustParsePrefix(to))
			}
			got, err := r.Free(netip.MustParsePrefix("172.30.77.0/24"))
			if c.want == "" && errors.As(err, new(exit.UsageError)) {
				return
			}
			if err != nil || got.String() != c.want {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}

func TestParseRoutes(t *testing.T) {
	const table = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
eth0	00000000	010200C0	0003	0	0	0	00000000	0	0	0
docker0	000011AC	00000000	0001	0	0	0	0000FFFF	0	0	0
eth0	000200C0	00000000	0001	0	0	0	00FFFFFF	0	0	0
`
	want := []netip.Prefix{netip.MustParsePrefix("172.17.0.0/16"), netip.MustParsePrefix("192.0.2.0/24")}
	if got := parseRoutes(table); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v without the default route", got, want)
	}
}
