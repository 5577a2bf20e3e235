package status

import (
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
)

func TestProbe_FindsMisboundPort(t *testing.T) {
	// The sockets are real. The fakes put two other addresses on an interface, and resolve two names.
	const fakes = `ip() { printf '2: eth0    inet 192.0.2.7/24 scope global\n2: eth0    inet6 2001:db8::7/64\n'; }
timeout() { case $4 in moved.test) echo '192.0.2.7 STREAM moved.test' ;; nat.test) echo '203.0.113.1 STREAM' ;; esac; }
`
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	q := probe{hosts: []string{"moved.test", "nat.test", "unknown.test"}}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", fakes+q.script()).Output()
	if err != nil {
		t.Fatal(err)
	}
	var m Machine
	if err := q.parse(recorded(string(out)), &m); err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]string{
		"moved.test": "192.0.2.7", "192.0.2.7": "192.0.2.7", "2001:db8::7": "2001:db8::7",
		"nat.test": "", "unknown.test": "", "127.0.0.1": "",
	} {
		got, misbound := m.Network.Misbound(host, listener.Addr().(*net.TCPAddr).Port)
		if misbound != (want != "") || (misbound && (got.Bound.String() != "127.0.0.1" || got.Wanted.String() != want)) {
			t.Errorf("%s: got %v, %t; want 127.0.0.1 instead of %q", host, got, misbound, want)
		}
	}
}

func TestMisbound_ReadsKernelAddresses(t *testing.T) {
	for socket, want := range map[string]string{
		"0B00000A":                         "10.0.0.11",
		"0000000000000000FFFF00000B00000A": "10.0.0.11", // how a JVM binds to an IPv4 address
		"B80D0120000000000000000001000000": "2001:db8::1",
		"0000000000000000FFFF00000C00000A": "",
		"00000000":                         "",
		strings.Repeat("0", 32):            "",
		"0B00":                             "",
	} {
		m := Machine{Ports: map[int]bool{}}
		m.Network.addOwn("10.0.0.12/24")
		m.addSocket([]string{"2384", socket})
		wantBound, _ := netip.ParseAddr(want)
		if got, _ := m.Network.Misbound("10.0.0.12", 9092); got.Bound != wantBound {
			t.Errorf("%s: got %v, want %q", socket, got.Bound, want)
		}
	}
}
