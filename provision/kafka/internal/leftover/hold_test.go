package leftover

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestHoldScript_RealShell(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"unit": "[Service]\nExecStart=/bin/start server.properties\n", "config": "log.cleaner.backoff.ms=900000\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := func(millis string) (dropIns []string) {
		t.Helper()
		script := "systemctl() { :; }\nvariable=ARGS unit_file=unit config=config drop_ins=unit.d millis=" + millis + "\n" + holdScript
		cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", script, "sh"}, holdKeys...)...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		dropIns, _ = filepath.Glob(dir + "/unit.d/*.conf") // the pattern is valid
		return dropIns
	}

	run("600001")
	dropIns := run("600001")
	if len(dropIns) != 2 {
		t.Fatalf("a second hold left the drop-ins %q, want one that an update has not planned to remove", dropIns)
	}
	const want = "[Service]\nEnvironment=\"ARGS=--override log.initial.task.delay.ms=600001\"\nExecStart=\nExecStart=/bin/start server.properties --override log.initial.task.delay.ms=600001\n" // the longer backoff stays
	if got, err := os.ReadFile(dropIns[1]); string(got) != want {
		t.Errorf("the drop-in is %q (%v), want %q", got, err, want)
	}
	if left := run("0"); len(left) > 0 {
		t.Errorf("the release left %q", left)
	}
}
