package machine

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestDrift_FileOfOptionalProgram(t *testing.T) {
	file := File{Path: "/etc/other/weir.conf", Owner: "root", Group: "root", Mode: 0o644, Content: "x\n", ReadBy: "/usr/sbin/other"}
	want := broker()
	want.Files = append(want.Files, file)
	for _, c := range []struct {
		name string
		// applied is the state that the last run installed.
		applied                 State
		program, exists, drifts bool
	}{
		{name: "new in this version, without the program", applied: broker()},
		{name: "new in this version, with the program", applied: broker(), program: true, drifts: true},
		{name: "written manually before this version", applied: broker(), program: true, exists: true},
		{name: "installed and then deleted", applied: want, drifts: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			is := settled(c.applied)
			delete(is.Files, file.Path)
			if c.exists {
				is.Files[file.Path] = settled(want).Files[file.Path]
			}
			if c.program {
				is.Readers = []string{file.ReadBy}
			}
			if got := Drift(want, is); len(got) > 0 != c.drifts {
				t.Errorf("got %+v, want drift: %t", got, c.drifts)
			}
			p := Diff("weir-1", want, is)
			if creates := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Target == file.Path }); creates == c.exists || p.Interrupts() {
				t.Errorf("got %v, want a missing file to be created without a restart", p.Steps)
			}
		})
	}
}

func TestObserve_FindsReaders(t *testing.T) {
	dir := t.TempDir()
	s := State{Cluster: "test", Component: "test"}
	for _, name := range []string{"installed", "missing"} {
		s.Files = append(s.Files, File{Path: filepath.Join(dir, name+".conf"), Owner: "root", Group: "root", ReadBy: filepath.Join(dir, name)})
	}
	if err := os.WriteFile(s.Files[0].ReadBy, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	if o, err := Observe(t.Context(), localRunner{}, s); err != nil || !slices.Equal(o.Readers, []string{s.Files[0].ReadBy}) {
		t.Errorf("got %q, %v; want only the installed program", o.Readers, err)
	}
}

func TestTuning_CausesNeitherDriftNorRestart(t *testing.T) {
	const path = "/etc/weir/kafka/server.properties"
	with := func(lines string) State {
		s := broker()
		f := &s.Files[slices.IndexFunc(s.Files, func(f File) bool { return f.Path == path })]
		f.Content, f.Tuning = f.Content+lines, []string{"quick=1\n"}
		return s
	}
	for installed, differs := range map[string]bool{"": false, "quick=2\n": true, "other=1\n": true} {
		want, is := with("quick=1\n"), settled(with(installed))
		if got := Drift(want, is); len(got) > 0 != differs {
			t.Errorf("with %q: got %+v, want drift: %t", installed, got, differs)
		}
		p := Diff("weir-1", want, is)
		writes := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Target == path })
		if !writes || p.Interrupts() != differs {
			t.Errorf("with %q: got %v, want the file to be written, with a restart: %t", installed, p.Steps, differs)
		}
	}
}
