package systemd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/machine"
)

func TestFilter_Restrict(t *testing.T) {
	for name, c := range map[string]struct {
		peers []string
		want  string
	}{
		"no peers": {nil, ""},
		"addresses and blocks": {
			[]string{"10.0.0.2", "fd00::/64", "10.0.0.2"},
			"IPAddressDeny=any\nIPAddressAllow=localhost 10.0.0.2 fd00::/64\n",
		},
		"only names": {
			[]string{"a.example.org"},
			"Slice=system-weir_job_x.slice\nIPAddressDeny=any\nIPAddressAllow=localhost\n",
		},
		"both": {
			[]string{"a.example.org", "10.0.0.2"},
			"Slice=system-weir_job_x.slice\nIPAddressDeny=any\nIPAddressAllow=localhost 10.0.0.2\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := Filter{Component: "job-x", Peers: c.peers}
			unit := f.Restrict(Service{Command: []string{"/bin/true"}}).String()
			var got string
			for line := range strings.Lines(unit) {
				if strings.HasPrefix(line, "IPAddress") || strings.HasPrefix(line, "Slice") {
					got += line
				}
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			var state machine.State
			f.AddResolver(&state)
			waits := strings.Count(unit, "weir-resolve-job-x.service") == 2
			if want := strings.HasPrefix(c.want, "Slice"); waits != want || (len(state.Services) == 1) != want {
				t.Errorf("got the services %v and the unit\n%s\nwant a resolver: %t", state.Services, unit, want)
			}
		})
	}
}

func TestValidPeer(t *testing.T) {
	for peer, want := range map[string]bool{
		"10.0.0.1": true, "10.0.0.0/8": true, "::/0": true, "db-1.example.org": true,
		"": false, "fe80::1%eth0": false, "10.0.0.0/33": false, "../x": false, "-x": false, "a b": false,
	} {
		if got := ValidPeer(peer); got != want {
			t.Errorf("%q: got %t, want %t", peer, got, want)
		}
	}
}

// The script runs with a getent that prints a file for each name, and a systemctl that prints its arguments.
func TestResolveScript_FollowsNames(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write("resolve.sh", strings.ReplaceAll(resolveScript, "/etc/resolv.conf", dir+"/resolv.conf"))
	write("resolv.conf", "# nameserver 10.9.9.9\nnameserver 10.0.0.53\nnameserver fe80::1%eth0\n")
	write("getent", "#!/bin/sh\ncat \"$TMPDIR/$2\" 2>/dev/null\n")
	write("systemctl", "#!/bin/sh\necho \"call: $*\"\n")
	const call = "call: set-property --runtime x.slice IPAddressAllow= IPAddressAllow="
	for _, c := range []struct{ name, a, want string }{
		{"unknown name", "", "10.0.0.53 fe80::1"},
		{"new name", "10.0.0.1   STREAM a\n10.0.0.1   DGRAM\nfd00::1 RAW\n", "10.0.0.1 10.0.0.53 fd00::1 fe80::1"},
		{"failed lookup", "", ""},
		{"moved name and invalid output", "10.0.0.2 STREAM a\nany STREAM\n", "10.0.0.2 10.0.0.53 fe80::1"},
	} {
		write("a", c.a)
		cmd := exec.CommandContext(t.Context(), "sh", dir+"/resolve.sh", "once", "x.slice", "a")
		cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "TMPDIR=" + dir}
		out, err := cmd.Output()
		got, _, _ := strings.Cut(string(out), "\n")
		if err != nil || strings.TrimPrefix(got, call) != c.want {
			t.Errorf("%s: got %q, %v; want the addresses %q", c.name, got, err, c.want)
		}
	}
}
