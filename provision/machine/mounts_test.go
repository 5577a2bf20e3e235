package machine

import (
	"strings"
	"testing"

	"weir/provision/machine/mount"
)

// withDataDir returns a state with one log directory, and a machine that has it in the given condition.
func withDataDir(d mount.Directory) (State, Observed) {
	d.Path = "/data/kafka"
	want := State{Cluster: "c", Component: "kafka", Directories: []Directory{{Path: d.Path, Owner: "root", Group: "root", Mode: 0o750, Data: true}}}
	return want, Observed{
		Facts: Facts{Systemd: true}, Manifests: map[string]Manifest{"kafka": want.Manifest()}, Mounts: []mount.Directory{d},
		Directories: map[string]Entry{d.Path: {Kind: "directory", Owner: "root", Group: "root", Mode: 0o750}},
	}
}

func TestMounts_AreRecordedWithoutDrift(t *testing.T) {
	want, is := withDataDir(mount.Directory{Mount: "/data"})
	plan := Diff("m", want, is)
	if len(plan.Steps) != 1 || plan.Steps[0].Phase != Stage || !strings.Contains(applyScript(plan.Steps, nil), "\nrecord_mount /data/kafka /data\n") {
		t.Errorf("got %v, want one step that records the mount", plan.Steps)
	}
	if found := Drift(want, is); len(found) > 0 {
		t.Errorf("got drift %v", found)
	}
	if is.Mounts[0].Recorded = "/data"; !Diff("m", want, is).Empty() {
		t.Error("a recorded mount is recorded again")
	}
}

func TestMounts_AreShownWhenManifestAlsoChanges(t *testing.T) {
	state, is := withDataDir(mount.Directory{Mount: "/data"})
	state.Directories = append(state.Directories, Directory{Path: "/etc/new", Owner: "root", Group: "root", Mode: 0o755})
	if got, want := Diff("m", state, is).Steps[0].Detail, "record that /data/kafka is on /data"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMounts_MisplacedDirectoryIsRefusedAndIsDrift(t *testing.T) {
	want, is := withDataDir(mount.Directory{Mount: "/", Recorded: "/data"})
	const problem = "/data is not mounted, so /data/kafka is on /"
	if err := Refuse("m", want, is); err == nil || !strings.Contains(err.Error(), problem) {
		t.Errorf("got %v, want %q", err, problem)
	}
	if found := Drift(want, is); len(found) != 1 || found[0].Found != problem {
		t.Errorf("got drift %v, want %q", found, problem)
	}
}

func TestMounts_AreForgottenWithTheirDirectory(t *testing.T) {
	want, is := withDataDir(mount.Directory{Mount: "/data", Recorded: "/data"})
	removal, err := Removal("m", want, is, false)
	if err != nil {
		t.Fatal(err)
	}
	want.Directories[0].Path, is.Mounts = "/other/kafka", nil
	for name, plan := range map[string]Plan{"removal": removal, "move": Diff("m", want, is)} {
		if !strings.Contains(applyScript(plan.In(Switch), nil), "\nrecord_mount /data/kafka ''\n") {
			t.Errorf("the %s keeps the record: %v", name, plan.Steps)
		}
	}
}
