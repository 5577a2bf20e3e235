package verify

import (
	"net/netip"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
)

// twoInterfaces returns a machine with two addresses, whose name resolves to the second.
func twoInterfaces(socket string) status.Machine {
	own := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.1.1")}
	return status.Machine{
		Name: "db-2", Address: "db-2.test", Ports: map[int]bool{9092: true},
		Network: status.Network{
			Sockets:  []netip.AddrPort{netip.MustParseAddrPort(socket)},
			Own:      own,
			Resolved: map[string][]netip.Addr{"db-2.test": own[1:]},
		},
	}
}

func TestEvalPort_ReportsMovedName(t *testing.T) {
	broker := status.Service{Component: inventory.KafkaService, Active: "active", Sub: "running", PID: 7}
	for socket, want := range map[string]string{
		"10.0.1.9:9092": "the broker listens on 10.0.1.9, but db-2.test is now 10.0.1.1; `ops roll --only db-2`",
		"10.0.1.1:9092": "",
		"0.0.0.0:9092":  "",
	} {
		got := ""
		for _, f := range evalPort(inventory.Cluster{}, twoInterfaces(socket), broker, 9092) {
			got += f.Found + "; " + f.Next
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", socket, got, want)
		}
	}
}

func TestEvalExternalBinding(t *testing.T) {
	for name, c := range map[string]struct {
		socket, advertised string
		wantFinding        bool
	}{
		"another interface": {"10.0.1.1:9192", "10.0.0.1:9192", true},
		"all interfaces":    {"[::]:9192", "10.0.0.1:9192", false},
		"NAT":               {"10.0.1.1:9192", "203.0.113.7:9192", false},
		"a forwarded port":  {"10.0.1.1:9192", "10.0.0.1:19192", false},
		"a moved name":      {"10.0.1.9:9192", "db-2.test:9192", false},
	} {
		to := route{inventory.ExternalListener{Name: "EXTERNAL", Port: 9192}, "db-2", c.advertised}
		found := evalExternalBinding(twoInterfaces(c.socket), to)
		if (len(found) > 0) != c.wantFinding || (c.wantFinding && !strings.Contains(found[0].Next, "bind: 0.0.0.0")) {
			t.Errorf("%s: got %+v, want a finding that names bind: %t", name, found, c.wantFinding)
		}
	}
}
