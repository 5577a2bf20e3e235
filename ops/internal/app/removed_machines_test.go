package app

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"weir/ops/internal/drive/state"
	"weir/provision/network/networktest"
)

func TestReturnedMachines_ReportedOnlyWhenReachable(t *testing.T) {
	sshd, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer sshd.Close()
	s, err := state.Parse(fmt.Appendf(nil, `{"checkpoint": {"latest": {"resources": [
		{"type": "weir:index:Kafka", "outputs": {"lost": [{"machine": "m3", "services": ["weir-kafka.service"], "connection": {"address": "127.0.0.1", "port": %d}}]}},
		{"type": "weir:index:Monitoring", "outputs": {"lost": [{"machine": "m3", "services": ["weir-node.service"], "connection": {"address": "127.0.0.1", "port": %[1]d}}]}}
	]}}}`, sshd.Addr().(*net.TCPAddr).Port))
	if err != nil {
		t.Fatal(err)
	}
	a := &App{Network: networktest.New(t)}
	got := a.ReturnedMachines(t.Context(), s.Lost())
	if len(got) != 1 || !strings.HasPrefix(got[0], "m3 was removed from the stack while unreachable") || !strings.Contains(got[0], "weir-kafka.service, weir-node.service") {
		t.Errorf("it answers: got %q, want it named once, with all that is left there", got)
	}
	if err := sshd.Close(); err != nil {
		t.Fatal(err)
	}
	if got := a.ReturnedMachines(t.Context(), s.Lost()); len(got) != 0 {
		t.Errorf("it is still off: got %q, want nothing", got)
	}
}
