package preflight

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/remote/reply"
	"weir/testenv/golden"
)

// odd returns a subject whose names would break naive shell quoting.
func odd() Subject {
	s := broker("db-1", "db-1.example.org", "10.0.0.2", "it's$(touch pwned)")
	s.States[1].Directories = append(s.States[1].Directories, machine.Directory{Path: `/srv/it's "$(touch pwned)" für`, Data: true})
	return s
}

func TestProbeScript(t *testing.T) { golden.Compare(t, "probe.sh", odd().probeScript(1)) }

// localRunner runs scripts on the local host, which is safe because the probe is read-only.
type localRunner struct{}

func (localRunner) Machine() string { return "here" }

func (localRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	cmd := exec.CommandContext(ctx, "sh", "-s")
	cmd.Stdin = strings.NewReader(s.Text)
	out, err := cmd.Output()
	for line := range strings.Lines(string(out)) {
		s.Line(strings.TrimSuffix(line, "\n"))
	}
	return remote.Result{}, err
}

func TestProbeScript_RealShell(t *testing.T) {
	subject := odd()
	subject.States[1].Requires.Listen = []string{"localhost"}
	dir := t.TempDir()
	subject.States[1].Directories[1].Path = dir + "/not/yet/there"
	subject.States[1].Requires.Logs = []string{dir}
	for _, name := range []string{"orders-0", "orders-1.0123456789abcdef-delete", "lost+found", ".snapshot", "remote-log-index-cache"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	s := observation{Subject: subject}
	if err := s.runProbe(t.Context(), localRunner{}, time.Now); err != nil {
		t.Fatal(err)
	}
	a := s.probe
	if offset, uncertain := a.offset(); offset.Abs() > uncertain || uncertain > time.Minute {
		t.Errorf("our own clock: got %s, within %s", offset, uncertain)
	}
	if a.memory < 1<<26 || a.files < 256 || len(a.addresses) == 0 || len(a.names["localhost"]) == 0 {
		t.Errorf("got %+v, want memory, files, addresses and localhost's", a)
	}
	if got := a.paths[dir+"/not/yet/there"]; got != dir {
		t.Errorf("a directory that is not there yet: got %q, want %q", got, dir)
	}
	if got := a.nonPartitionDirs[dir]; !slices.Equal(got, []string{"lost+found", ".snapshot"}) {
		t.Errorf("directories that are no partition's: got %q", got)
	}
	if m, ok := a.mountOf(dir + "/not/yet/there"); !ok || m.Kind == "" || m.Has("ro") {
		t.Errorf("its file system: got %+v", m)
	}
	if odd := `/srv/it's "$(touch pwned)" für`; !strings.HasPrefix(odd, a.paths[odd]) || a.paths[odd] == "" {
		t.Errorf("an odd path: got %q", a.paths[odd])
	}
}

// parseLines parses probe output whose clock line arrived one second after the request.
func parseLines(lines string) (probeResult, error) {
	sent := time.Unix(1_700_000_000, 0)
	recorder := reply.Recorder{Sent: sent, Now: func() time.Time { return sent.Add(time.Second) }}
	for line := range strings.Lines(lines) {
		recorder.Line(strings.TrimSuffix(line, "\n"))
	}
	return parseProbe(&recorder, broker("db-1", "10.0.0.1"))
}

func TestParseProbe_ValidatesOutput(t *testing.T) {
	const clock = "clock\t1700000000.5\n"
	for _, c := range []struct {
		name, lines string
		wrong       func(probeResult) bool
		fails       string
	}{
		{name: "truncated output", lines: clock + "memory\tMemTotal:\t7\n", fails: "truncated output"},
		{name: "no output", fails: "truncated output"},
		{name: "missing clock", lines: "end\n", fails: "its time"},
		{name: "non-numeric clock", lines: "clock\tnoon\nend\n", fails: "expected a Unix timestamp"},
		{name: "clock in the year 40,000", lines: "clock\t1200000000000.0\nend\n", fails: "expected a Unix timestamp"},
		{name: "invalid clock fraction", lines: "clock\t1700000000.-5\nend\n", fails: "expected a Unix timestamp"},
		{name: "only the first clock's arrival counts", lines: clock + "end\n",
			wrong: func(a probeResult) bool {
				return a.minOffset != -500*time.Millisecond || a.maxOffset != 500*time.Millisecond
			}},
		{name: "non-numeric memory", lines: clock + "memory\tMemTotal:\tmuch\nend\n", fails: "expected a number of kB"},
		{name: "negative memory", lines: clock + "memory\tSwapTotal:\t-1\nend\n", fails: "expected a number of kB"},
		{name: "the lowest valid open file limit applies", lines: clock + "files\t1048576\nfiles\tunlimited\nfiles\t4096\nfiles\t-7\nend\n",
			wrong: func(a probeResult) bool { return a.files != 4096 }},
		{name: "unrequested tool", lines: clock + "lacks\tgcc\nend\n", wrong: func(a probeResult) bool { return len(a.missingTools) > 0 }},
		{name: "unrequested path", lines: clock + "path\t/etc/shadow\t/etc\nend\n", wrong: func(a probeResult) bool { return len(a.paths) > 0 }},
		{name: "a path that is relative", lines: clock + "path\t" + dataDir + "\tetc\nend\n", wrong: func(a probeResult) bool { return len(a.paths) > 0 }},
		{name: "unrequested name", lines: clock + "name\tevil\t10.0.0.1\nend\n", wrong: func(a probeResult) bool { return len(a.names) > 0 }},
		{name: "invalid addresses", lines: clock + "address\t10.0.0.300\naddress\t\nend\n", wrong: func(a probeResult) bool { return len(a.addresses) > 0 }},
		{name: "invalid synchronization status", lines: clock + "synchronised\tperhaps\nend\n", wrong: func(a probeResult) bool { return a.synchronised != "" }},
		{name: "malformed mounts", lines: clock + "mount\t1 2 3\nmount\ta - b\nend\n", wrong: func(a probeResult) bool { return len(a.mounts) > 0 }},
		{name: "long text is truncated", lines: clock + "java\t/" + strings.Repeat("x", 1<<20) + "\t17\nend\n", wrong: func(a probeResult) bool { return len(a.java) > 2*reply.TextLimit }},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, err := parseLines(c.lines)
			switch {
			case c.fails != "" && (err == nil || !strings.Contains(err.Error(), c.fails)):
				t.Errorf("got error %v, want one that says %q", err, c.fails)
			case c.fails == "" && err != nil:
				t.Errorf("got error %v", err)
			case c.wrong != nil && c.wrong(a):
				t.Errorf("the answer was believed: %+v", a)
			}
		})
	}
}

func TestMountOf_PicksNearestAndTopmostMount(t *testing.T) {
	const mounts = `clock	1700000000.5
mount	22 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
mount	23 22 8:2 / /srv rw,noatime shared:2 - xfs /dev/sdb1 rw
mount	24 25 8:3 / /srv/kafka\040data ro,noatime - xfs /dev/sdc1 rw
mount	25 23 0:4 / /srv rw - tmpfs none rw,size=1k
mount	26 22 8:5 / /srvother rw - btrfs /dev/sdd1 rw
path	/srv/kafka	`
	for place, want := range map[string]string{
		"/srv/kafka": "tmpfs", "/srv": "tmpfs", "/srv/kafka data/x": "xfs", "/srvother": "btrfs", "/": "ext4", "/home": "ext4",
	} {
		a, err := parseLines(mounts + place + "\nend\n")
		if m, ok := a.mountOf("/srv/kafka"); err != nil || !ok || m.Kind != want {
			t.Errorf("%s: got %+v, error %v; want %s", place, m, err, want)
		}
		if _, ok := a.mountOf("/not/asked"); ok {
			t.Error("a path that was not asked about has a mount")
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add("clock\t1700000000.5\nmemory\tMemTotal:\t7\nmount\t22 1 8:1 / / rw - ext4 /dev/sda1 rw\npath\t/srv/kafka\t/srv\nend\n")
	f.Add("clock\t1.2\nsynchronised\tyes\tchrony.service\nname\tdb\t::1\njava\t/usr/bin/java\t1.8\nend")
	f.Fuzz(func(t *testing.T, lines string) {
		a, err := parseLines(lines)
		if err != nil {
			return
		}
		// The checks must not panic on any output.
		s := fit("db-1", "10.0.0.1", "10.0.0.2")
		s.probe = a
		_ = evaluateAll([]observation{s, fit("db-2", "10.0.0.2", "10.0.0.1")}).Err()
	})
}
