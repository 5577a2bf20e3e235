package status

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A disabled unit that has stopped does not restart automatically, so it is not a stale copy of a job.
func TestProbe_ListsJobsThatCanRun(t *testing.T) {
	// The fake takes a unit's state from the end of its name.
	const fake = `systemctl() { [ "$1" = is-active ] && s=${2##*-} && echo "${s%.service}"; }` + "\n"
	const wants = "multi-user.target.wants"
	units := t.TempDir()
	if err := os.Mkdir(filepath.Join(units, wants), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"weir-job-disabled-activating.service",
		"weir-job-disabled-active.service",
		"weir-job-disabled-failed.service",
		"weir-job-disabled-inactive.service",
		"weir-job-enabled-inactive.service",
		wants + "/weir-job-enabled-inactive.service",
	} {
		if err := os.WriteFile(filepath.Join(units, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var q probe
	script := fake + strings.ReplaceAll(q.script(), "/etc/systemd/system/", units+"/")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	var m Machine
	if err := q.parse(recorded(string(out)), &m); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"weir-job-disabled-activating.service",
		"weir-job-disabled-active.service",
		"weir-job-enabled-inactive.service",
	}
	if !slices.Equal(m.Jobs, want) {
		t.Errorf("got the jobs %q, want %q", m.Jobs, want)
	}
}
