package machine

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/testenv/golden"
)

// odd returns a state whose paths and contents would break naive shell quoting.
func odd() State {
	s := broker()
	s.Files = append(s.Files, File{
		Path: `/etc/weir/kafka/it's "$(touch pwned)" für .properties`, Owner: "root", Group: "root", Mode: 0o600,
		Content: "a='b'\n$(touch pwned)\nEOF\n",
	})
	s.Sysctls = nil
	return s
}

func TestObserveScript(t *testing.T) { golden.Compare(t, "observe.sh", ObserveScript(odd())) }

func TestApplyScript(t *testing.T) {
	for name, p := range map[string]Plan{
		"apply-bare.sh":   Diff("weir-1", odd(), Observed{Facts: Facts{Systemd: true, PackageManager: "apt"}}),
		"apply-change.sh": changedLine(),
		"apply-remove.sh": must(Removal("weir-1", broker(), settled(broker()), true)),
	} {
		t.Run(name, func(t *testing.T) {
			sizes := map[int]packSize{}
			for i, s := range p.Steps {
				if c, ok := s.content(); ok {
					sizes[i] = packSize{bytes: int64(len(c))}
				}
			}
			script, ok := strings.CutPrefix(applyScript(p.Steps, sizes), applyPrelude)
			if !ok {
				t.Fatal("the script does not begin with the prelude")
			}
			golden.Compare(t, name, script)
		})
	}
	golden.Compare(t, "apply-prelude.sh", applyPrelude)
}

func changedLine() Plan {
	want := broker()
	is := settled(want)
	want.Files[0].Content = "broker.id=1\n"
	return Diff("weir-1", want, is)
}

func must(p Plan, err error) Plan {
	if err != nil {
		panic(err)
	}
	return p
}

// localRunner runs scripts on the local host, which is safe because observing is read-only.
type localRunner struct{}

func (localRunner) Machine() string { return "here" }

func (localRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	cmd := exec.CommandContext(ctx, "sh", "-s")
	cmd.Stdin = strings.NewReader(s.Text)
	out, err := cmd.Output()
	return remote.Result{Stdout: out}, err
}

func TestObserve_RealShell(t *testing.T) {
	dir := t.TempDir()
	s := State{
		Cluster: "test", Component: "test",
		Directories: []Directory{{Path: dir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true}},
		Users:       []User{{Name: "root", Home: "/root"}, {Name: "nobody-of-that-name", Home: "/nowhere"}},
		Sysctls:     []Sysctl{{Key: "vm.max_map_count", Value: "262144"}},
		Requires:    Requirements{Space: []Space{{Path: dir + "/not/yet/there", Bytes: 1}}},
	}
	names := []string{"plain", "it's \"odd\" $(x) ü", `back\slash`}
	for _, n := range names {
		p := filepath.Join(dir, n)
		if err := os.WriteFile(p, []byte("as it is\n"), 0o640); err != nil {
			t.Fatal(err)
		}
		s.Files = append(s.Files, File{Path: p, Owner: "root", Group: "root", Mode: 0o644, Content: "as it should be\n"})
	}
	same := filepath.Join(dir, "same")
	if err := os.WriteFile(same, []byte("same\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s.Files = append(s.Files, File{Path: same, Owner: "root", Group: "root", Mode: 0o644, Content: "same\n"},
		File{Path: filepath.Join(dir, "missing"), Owner: "root", Group: "root", Mode: 0o644})
	if err := os.WriteFile(filepath.Join(dir, "a stranger"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	o, err := Observe(t.Context(), localRunner{}, s)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range names {
		f := o.Files[filepath.Join(dir, n)]
		if !f.Known || f.Content != "as it is\n" || f.Mode != 0o640 {
			t.Errorf("file %q: got %+v, want its content and mode 0640", n, f)
		}
	}
	if f := o.Files[same]; !f.Known || f.SHA256 != Digest("same\n") {
		t.Errorf("an unchanged file: got %+v", f)
	}
	if _, there := o.Files[filepath.Join(dir, "missing")]; there {
		t.Error("a file that is missing was seen")
	}
	if len(o.Unmanaged) != 1 || o.Unmanaged[0] != filepath.Join(dir, "a stranger") {
		t.Errorf("strangers: got %q", o.Unmanaged)
	}
	if !o.Users["root"] || o.Users["nobody-of-that-name"] {
		t.Errorf("users: got %v", o.Users)
	}
	if o.Facts.Architecture != runtime.GOARCH || o.Facts.MemoryBytes <= 0 || o.Facts.OS == "" || o.Facts.Clock.IsZero() {
		t.Errorf("facts: got %+v", o.Facts)
	}
	if setting, err := os.ReadFile("/proc/sys/vm/max_map_count"); err == nil && o.Sysctls["vm.max_map_count"] != strings.TrimSpace(string(setting)) {
		t.Errorf("a kernel setting: got %q, want %s", o.Sysctls["vm.max_map_count"], setting)
	}
	if o.Free[dir+"/not/yet/there"] <= 0 {
		t.Errorf("free space: got %v", o.Free)
	}
}

func TestObserve_FollowsSymlinkedDirectory(t *testing.T) {
	dir := t.TempDir()
	disk, linked, broken := filepath.Join(dir, "disk"), filepath.Join(dir, "it's linked"), filepath.Join(dir, "broken")
	if err := errors.Join(os.Mkdir(disk, 0o755), os.Symlink(disk, linked), os.Symlink(dir+"/nowhere", broken)); err != nil {
		t.Fatal(err)
	}
	s := State{Cluster: "test", Component: "test", Directories: []Directory{{Path: linked, Owner: "a", Group: "a", Mode: 0o755}, {Path: broken, Owner: "a", Group: "a", Mode: 0o755}}}
	o, err := Observe(t.Context(), localRunner{}, s)
	if err != nil {
		t.Fatal(err)
	}
	if is := o.Directories[linked]; is.Kind != "directory" || is.Mode != 0o755 {
		t.Errorf("a link to a directory: got %+v, want the directory", is)
	}
	if is := o.Directories[broken]; is.Kind != "symbolic link" {
		t.Errorf("a link to nothing: got %+v, want that it is one", is)
	}
	if err := os.WriteFile(disk+"/data", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("sh", "-c", DeleteFunction+"delete "+remote.Quote(linked)).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if left, err := os.ReadDir(linked); err != nil || len(left) > 0 {
		t.Errorf("%v is left, %v; want the link, and an empty directory", left, err)
	}
}

func TestSysctlCommand_WritesSysfsFile(t *testing.T) {
	steps := []Step{
		{Kind: "sysctl", Target: "vm.swappiness", sysctl: &Sysctl{Key: "vm.swappiness", Value: "1"}},
		{Kind: "sysctl", Target: "/sys/kernel/mm/thp", sysctl: &Sysctl{Key: "/sys/kernel/mm/thp", Value: "it's"}},
	}
	for i, want := range []string{"sysctl -q -w vm.swappiness=1", `printf '%s\n' 'it'\''s' >/sys/kernel/mm/thp`} {
		if got := steps[i].command(steps, i, packSize{}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestApplyScript_ReloadsSystemdOnUnitChange(t *testing.T) {
	unit := func(a Action, name string) Step { return Step{Phase: Switch, Action: a, Kind: "service", Target: name} }
	file := func(path string) Step {
		return Step{Phase: Switch, Action: Remove, Kind: "file", Target: path}
	}
	made := func(unit string) Step {
		return Step{Phase: Switch, Action: Create, Kind: "file", Target: "/etc/systemd/system/" + unit, file: &File{}}
	}
	for _, c := range []struct {
		name  string
		steps []Step
		want  string
	}{
		{"no unit changes", []Step{file("/etc/weir/a"), unit(Restart, "a")}, "0 1"},
		{"before the first start, once", []Step{file("/etc/systemd/system/a.service"), unit(Enable, "a"), unit(Start, "a"), unit(Restart, "b")}, "0 1 reload 2 3"},
		{"at the end if nothing is started", []Step{unit(Enable, "a")}, "0 reload"},
		{"again after further changes", []Step{unit(Enable, "a"), unit(Start, "a"), unit(Enable, "b"), unit(Start, "b")}, "0 reload 1 2 reload 3"},
		{"before a new unit starts, only if systemd has not loaded it", []Step{made("a.service"), unit(Enable, "a.service"), unit(Start, "a.service")}, "0 1 enabled a.service 2"},
		{"for new units that are not started, only if systemd has not loaded them", []Step{made("a.service"), made("b.service"), unit(Enable, "a.service"), unit(Enable, "b.service")}, "0 1 2 3 enabled a.service b.service"},
		{"a new unit and an existing one", []Step{made("a.service"), unit(Enable, "a.service"), unit(Enable, "b.service")}, "0 1 2 reload"},
		{"a new unit with a drop-in", []Step{made("a.service"), made("a.service.d/b.conf")}, "0 1 reload"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			for line := range strings.Lines(strings.TrimPrefix(applyScript(c.steps, nil), applyPrelude)) {
				if n, ok := strings.CutPrefix(line, "echo begin "); ok {
					got = append(got, strings.TrimSpace(n))
				} else if line == "systemctl daemon-reload\n" {
					got = append(got, "reload")
				} else if strings.HasPrefix(line, "enabled ") {
					got = append(got, strings.TrimSpace(line))
				}
			}
			if s := strings.Join(got, " "); s != c.want {
				t.Errorf("got %s, want %s", s, c.want)
			}
		})
	}
}
