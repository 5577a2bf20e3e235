package stacks

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/provision/remote/remotetest"
)

func TestAddressBehindNAT(t *testing.T) {
	const one, two = "127.0.0.1 10.0.0.5 fe80::1\n", "127.0.0.1 172.17.0.1 10.0.0.5\n"
	for _, c := range []struct{ name, given, output, want string }{
		{"local address", "10.0.0.5", two + "\n10.0.0.5\n", ""},
		{"public address", "203.0.113.7", two + "\n10.0.0.5\n", "10.0.0.5"},
		{"public name", "db.example", two + "203.0.113.7\n10.0.0.5\n", "10.0.0.5"},
		{"split DNS", "db.example", two + "10.0.0.5\n10.0.0.5\n", ""},
		{"host name on loopback", "db", two + "127.0.1.1\n10.0.0.5\n", ""},
		{"unresolved name", "db", two + "\n10.0.0.5\n", ""},
		{"relayed to loopback", "203.0.113.7", one + "\n127.0.0.1\n", "10.0.0.5"},
		{"ambiguous", "203.0.113.7", two + "\n127.0.0.1\n", ""},
		{"ip is not installed", "203.0.113.7", "\n\n10.0.0.5\n", ""},
		{"invalid output", "203.0.113.7", "}", ""},
	} {
		if got := addressBehindNAT(c.given, c.output); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestUseLocalAddresses_SkipsDuplicates(t *testing.T) {
	a, shown := apptest.WithInput(t, "")
	m := []config.Machine{{Address: "203.0.113.1"}, {Address: "203.0.113.2"}, {Address: "203.0.113.3"}}
	commands{a}.useLocalAddresses(m, []string{"10.0.2.15", "10.0.2.15", "10.0.0.3"})
	if m[0].SSHAddress+m[1].SSHAddress != "" || m[2].Address != "10.0.0.3" || m[2].SSHAddress != "203.0.113.3" || !strings.Contains(shown.String(), "also has") {
		t.Errorf("got %+v and %q, want only the last machine changed, and a warning", m, shown)
	}
}

func TestInspectMachines_ConnectsOnlyIfHostKeyIsKnown(t *testing.T) {
	for _, known := range []bool{false, true} {
		s := remotetest.Start(t, remotetest.Config{})
		a, _ := apptest.WithInput(t, "")
		a.Stack = "lab"
		d := draft.Draft{
			SSH:      config.SSH{User: "root", PrivateKeyFile: keyFile(t, s), KnownHosts: "/dev/null"},
			Machines: []config.Machine{{Name: "a", Address: "127.0.0.1", Port: s.Host().Port}},
		}
		if known {
			d.Machines[0].HostKey = strings.TrimSpace(s.Host().HostKey)
		}
		if err := (commands{a}).inspectMachines(t.Context(), drive.Project{Root: t.TempDir()}, &d); err != nil || (s.Dialled() > 0) != known {
			t.Errorf("known %t: got %d connections, %v", known, s.Dialled(), err)
		}
	}
}

func TestSplitDestination(t *testing.T) {
	for text, want := range map[string]string{
		"db":                   " db 0",
		"admin@127.0.0.1:2221": "admin 127.0.0.1 2221",
		"fd00::1":              " fd00::1 0",
		"[::1]:2221":           " ::1 2221",
		"db:0":                 " db:0 0",
		"db:70000":             " db:70000 0",
	} {
		user, address, port := splitDestination(text)
		if got := fmt.Sprintf("%s %s %d", user, address, port); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
