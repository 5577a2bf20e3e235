package machine

import (
	"fmt"
	"slices"
	"testing"

	"weir/provision/machine/mount"
)

func TestReserve_Plans(t *testing.T) {
	const gib, file = 1 << 30, "/data/kafka/" + mount.ReserveFile
	without, is := withDataDir(mount.Directory{Mount: "/data", Recorded: "/data"})
	with := without
	with.Reserve = mount.Reserve{Dirs: []string{"/data/kafka"}, Bytes: gib}
	is.Manifests["kafka"] = with.Manifest()
	steps := func(p Plan) string {
		return fmt.Sprint(slices.DeleteFunc(p.Steps, func(s Step) bool { return s.Kind == "manifest" }))
	}
	for _, c := range []struct {
		name       string
		have, free int64
		want       string
	}{
		{"missing", 0, 50 * gib, "[create reserve " + file + " (1.0 GiB)]"},
		{"missing on a nearly full disk", 0, 2 * gib, "[]"},
		{"too large", 2 * gib, 0, "[change reserve " + file + " (2.0 GiB -> 1.0 GiB)]"},
		{"allocated", gib, 0, "[]"},
	} {
		is.Reserves = []mount.Reserved{{Dir: "/data/kafka", Want: gib, Have: c.have, Total: 100 * gib, Free: c.free}}
		plan := Diff("m", with, is)
		if got, drift := steps(plan), Drift(with, is); got != c.want || len(plan.In(Stage)) != len(drift) {
			t.Errorf("%s: got %s and drift %v, want %s and as much drift", c.name, got, drift, c.want)
		}
	}
	removal, err := Removal("m", with, is, false)
	if err != nil {
		t.Fatal(err)
	}
	moved := without
	moved.Directories = []Directory{{Path: "/other/kafka", Owner: "root", Group: "root", Mode: 0o750, Data: true}}
	is.Directories["/other/kafka"], is.Reserves = is.Directories["/data/kafka"], nil
	for name, plan := range map[string]Plan{"the key": Diff("m", without, is), "the cluster": removal, "the directory": Diff("m", moved, is)} {
		if got := steps(plan); got != "[remove file "+file+" (no longer declared)]" {
			t.Errorf("removing %s: got %s", name, got)
		}
	}
}
