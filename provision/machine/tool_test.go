package machine

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
)

// toolMachine is a running service whose release is a real directory, unpacked before its tools were changed.
type toolMachine struct {
	*testing.T
	want State
	dir  string
}

func newToolMachine(t *testing.T) toolMachine {
	r := Release{Name: "kafka", Version: "4.3.2", Digest: Digest("sums"), Root: "/opt/weir/kafka", Tools: []Tool{
		{Name: "added.sh", Content: "added"}, {Name: "repaired.sh", Content: "repaired"}, {Name: "same.sh", Content: "same", Packed: true},
	}}
	want := State{Cluster: "c", Component: "kafka", Releases: []Release{r}, Services: []Service{{Unit: "weir-kafka.service", Watches: []string{r.Link()}}}}
	m := toolMachine{t, want, t.TempDir() + "/release"}
	m.shell(`mkdir -p "$dir/bin"; cd "$dir"; printf sums >SHA256SUMS; printf start >bin/start.sh; printf broken >bin/repaired.sh; printf same >bin/same.sh
chmod 755 bin bin/*; touch -d @1000 bin bin/*; tree "$dir" >"$dir.tree"; touch -d @1000 "$dir.tree"`, "")
	return m
}

func (m toolMachine) shell(script, stdin string) string {
	m.Helper()
	script = strings.NewReplacer(m.want.Releases[0].Dir(), m.dir, " root root ", fmt.Sprintf(" %d %d ", os.Getuid(), os.Getgid())).Replace(script)
	cmd := exec.Command("sh", "-c", "export LC_ALL=C\ndir="+remote.Quote(m.dir)+"\n"+treeFunction+script)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.Fatalf("%v: %s", err, out)
	}
	return strings.ReplaceAll(string(out), m.dir, m.want.Releases[0].Dir())
}

// observe inspects the real directory for the given state. Everything else is as declared.
func (m toolMachine) observe(s State) Observed {
	m.Helper()
	seen, err := parseObserved(s, []byte(m.shell(ObserveScript(State{Releases: s.Releases}), "")))
	if err != nil {
		m.Fatal(err)
	}
	is := s.Applied()
	is.Releases = seen.Releases
	return is
}

func (m toolMachine) apply(steps []Step) {
	for i, s := range steps {
		functions := "aside_dir=$dir.aside new_prefix=" + newPrefix + " unit_dir=$dir.units\n" + applyFunctions + toolFunctions
		m.shell(functions+s.command(steps, i, packSize{bytes: int64(len(s.file.Content))}), s.file.Content)
	}
}

func TestTools_AreReplacedWithoutRestart(t *testing.T) {
	upgrade := []string{"create added.sh", "change repaired.sh"}
	for name, c := range map[string]struct {
		edit         string
		steps, drift []string
	}{
		"an untouched machine":   {":", upgrade, nil},
		"an edited tool":         {"echo >>same.sh", append(upgrade, "change same.sh"), []string{"same.sh"}},
		"a deleted tool":         {"rm same.sh", append(upgrade, "create same.sh"), []string{"same.sh"}},
		"a changed mode":         {"chmod -x same.sh", append(upgrade, "change same.sh"), []string{"same.sh"}},
		"a partly written tool":  {"printf add >" + newPrefix + "added.sh", upgrade, []string{"added.sh"}},
		"an unrecorded new tool": {"printf added >added.sh", []string{"change added.sh", "change repaired.sh"}, []string{"added.sh"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newToolMachine(t)
			m.shell(`cd "$dir/bin"; `+c.edit, "")
			is, bin := m.observe(m.want), m.want.Releases[0].Dir()+"/bin/"
			var steps, drift []string
			plan := Diff("m", m.want, is)
			for _, s := range plan.Steps {
				steps = append(steps, string(s.Action)+" "+strings.TrimPrefix(s.Target, bin))
			}
			for _, d := range Drift(m.want, is) {
				drift = append(drift, strings.TrimPrefix(d.Target, bin))
			}
			if !slices.Equal(steps, c.steps) || !slices.Equal(drift, c.drift) {
				t.Fatalf("got the steps %q and the drift %q, want %q and %q", steps, drift, c.steps, c.drift)
			}
			m.apply(plan.Steps)
			if got := m.shell(`cat "$dir"/bin/*; stat -c ' %Y' "$dir.tree"`, ""); got != "addedrepairedsamestart 1000\n" {
				t.Errorf("got the scripts and the fingerprint's time %q", got)
			}
			older := m.want // as seen by a version of weir that does not know about tools
			older.Releases = slices.Clone(older.Releases)
			older.Releases[0].Tools = nil
			for _, s := range []State{m.want, older} {
				if is := m.observe(s); !Diff("m", s, is).Empty() || len(Drift(s, is)) > 0 {
					t.Errorf("afterwards, got %+v", is.Releases)
				}
			}
		})
	}
}

func TestTools_DoNotHideOtherChanges(t *testing.T) {
	for _, edit := range []string{"echo >>start.sh", ": >other.sh", ": >../same.sh", "chmod 777 .", "rm same.sh; mkdir same.sh", `rm "$dir.tree"`} {
		m := newToolMachine(t)
		m.shell(`cd "$dir/bin"; echo >>repaired.sh; `+edit, "")
		plan := Diff("m", m.want, m.observe(m.want))
		var kinds []string
		for _, s := range plan.In(Stage) {
			kinds = append(kinds, s.Kind)
		}
		if !plan.Interrupts() || !slices.Equal(kinds, []string{"release", "file", "file"}) {
			t.Errorf("after %q: got %v, want an upload, the two tools that it lacks, and a restart", edit, plan.Steps)
		}
	}
}
