package connect

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestFenceScript_StopsOnlyOutdatedWorker(t *testing.T) {
	for _, c := range []struct {
		name, check      string
		admitted, starts bool
	}{
		{"current", "exit 0", false, true},
		{"outdated", "exit 10", false, false},
		{"failed check", "exit 1", false, true},
		{"admitted by ops", "exit 10", true, true},
	} {
		file := filepath.Join(t.TempDir(), "admitted")
		if c.admitted {
			if err := os.WriteFile(file, nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		err := exec.CommandContext(t.Context(), "sh", "fence.sh", file, "sh", "-c", c.check).Run()
		if _, missing := os.Stat(file); (err == nil) != c.starts || (missing == nil) != c.starts {
			t.Errorf("%s: got %v and %v, want a start and an admission: %t", c.name, err, missing, c.starts)
		}
	}
}
