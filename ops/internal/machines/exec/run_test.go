package exec

import (
	"errors"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/child"
	"weir/testenv/golden"
)

// threeMachines returns a session with three machines: two with a real shell and SSH server, and one that is
// unreachable.
func threeMachines(t *testing.T) *opsconn.Session {
	t.Helper()
	c := inventory.Cluster{Name: "test"}
	for _, name := range []string{"a", "b"} {
		c.Machines = append(c.Machines, inventory.Machine{Name: name, Host: remotetest.Start(t, remotetest.Config{Name: name}).Host()})
	}
	gone := c.Machines[1].Host
	gone.Name, gone.Port = "gone", child.Port(t)
	c.Machines = append(c.Machines, inventory.Machine{Name: "gone", Host: gone})
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestRun_ReportsEveryMachine(t *testing.T) {
	outcomes := Run(t.Context(), threeMachines(t), []string{"a", "b", "gone"}, Options{Line: "echo hello; echo wrong >&2; exit 3", Timeout: 10 * time.Second})
	for _, o := range outcomes[:2] {
		if o.Output != "hello\nwrong\n" || o.ExitCode != 3 || o.Error != "" {
			t.Errorf("got %+v, want both lines and exit code 3", o)
		}
	}
	if o := outcomes[2]; o.ExitCode != -1 || !strings.Contains(o.Error, "refused") || o.Machine != "gone" {
		t.Errorf("got %+v, want that the machine refuses", o)
	}
	if n := Failed(outcomes); n != 3 {
		t.Errorf("%d failed, want 3", n)
	}
}

func TestRun_TimesOut(t *testing.T) {
	o := Run(t.Context(), threeMachines(t), []string{"a"}, Options{Line: "echo begun; while sleep 1; do :; done", Timeout: 300 * time.Millisecond})[0]
	if o.ExitCode != -1 || !strings.Contains(o.Error, "timed out after 300ms") {
		t.Errorf("got %+v, want a timeout", o)
	}
}

func TestRun_TruncatesOutput(t *testing.T) {
	o := Run(t.Context(), threeMachines(t), []string{"a"}, Options{Line: "seq 1000000", Timeout: time.Minute})[0]
	if o.ExitCode != 0 || len(o.Output) > maxKeptBytes || o.Dropped < 1000 {
		t.Errorf("got exit code %d, %d bytes, %d lines dropped", o.ExitCode, len(o.Output), o.Dropped)
	}
}

func TestWrite_Golden(t *testing.T) {
	var out strings.Builder
	err := Write(&out, []Outcome{
		{Machine: "a", Output: "one\n\ttwo\x1b[2J\n", Dropped: 2},
		{Machine: "b", ExitCode: 3, Output: "no\n"},
		{Machine: "c", ExitCode: -1, Error: (&remote.ConnectError{Machine: "c", Address: "c:22", Err: errors.New("no route")}).Error()},
	}, table.Style{})
	if err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "outcomes.txt", out.String())
}
