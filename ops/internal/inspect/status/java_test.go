package status

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestProbe_DetectsDeletedJVM(t *testing.T) {
	for name, want := range map[string]bool{"bin/java": true, "bin/exporter": false} {
		program := filepath.Join(t.TempDir(), name)
		if out, err := exec.Command("install", "-D", "/bin/sh", program).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		// The copy of the shell probes itself, before and after its file is deleted.
		sh := exec.Command(program, "-c", prelude+`process $$; echo deleted; rm "$0"; process $$`, program)
		sh.Stderr = os.Stderr
		out, err := sh.Output()
		if err != nil {
			t.Fatal(err)
		}
		before, after, _ := strings.Cut(strings.ReplaceAll(string(out), fmt.Sprintf("\t%d", sh.Process.Pid), "\t101"), "deleted\n")
		for i, rows := range []string{before, after} {
			var m Machine
			if err := testProbe.parse(recorded(strings.Replace(healthyOutput, "installed", rows+"installed", 1)), &m); err != nil {
				t.Fatal(err)
			}
			if got := m.Services[0].JavaReplaced(); got != (want && i == 1) {
				t.Errorf("%s: got %v from\n%s", name, got, rows)
			}
		}
	}
}

func TestProbe_DetectsChangedDefaultJVM(t *testing.T) {
	// A copy of the shell is started through a link, and probes itself before and after the link changes.
	const setup = `install -D /bin/sh 17/bin/java; install -D /bin/sh 21/bin/java; ln -s 17/bin/java java
exec "$PWD/java" -c "$1"`
	script := prelude + "process $$ true; echo changed; ln -sf 21/bin/java java; process $$ true"
	sh := exec.CommandContext(t.Context(), "sh", "-ec", setup, "sh", script)
	sh.Dir = t.TempDir()
	out, err := sh.Output()
	if err != nil {
		t.Fatal(err)
	}
	before, after, _ := strings.Cut(string(out), "changed\n")
	if strings.Contains(before, "replaced\t") || !strings.Contains(after, "replaced\t") {
		t.Errorf("got\n%s\nwant the JVM to be replaced only after the change", out)
	}
}
