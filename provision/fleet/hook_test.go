package fleet

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestHook_Run(t *testing.T) {
	for name, c := range map[string]struct{ command, want string }{
		"passes values as variables": {`test "$WEIR_MACHINE" = '$(exit 1); a' && test -e here`, ""},
		"reports both streams":       {"echo one; echo two >&2; exit 3", "exit status 3: one two"},
		"reports the end":            {"seq 100000; exit 1", " 99999 100000"},
		"has its own session":        {`set -- $(cat /proc/$$/stat); test "$6" = $$`, ""},
		"has no input":               {"read -r line", "exit status 1"},
	} {
		t.Run(name, func(t *testing.T) {
			h := Hook{Command: c.command, Dir: t.TempDir(), Timeout: time.Minute}
			if err := os.WriteFile(filepath.Join(h.Dir, "here"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			err := h.run(t.Context(), []string{"WEIR_MACHINE=$(exit 1); a"})
			if (err != nil) != (c.want != "") || err != nil && (!strings.Contains(err.Error(), c.want) || len(err.Error()) > 2*maxHookOutput) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestHook_EndsAtTimeoutOrInterrupt(t *testing.T) {
	h := Hook{Command: "sleep 600 & wait", Timeout: 50 * time.Millisecond}
	if err := h.run(t.Context(), nil); err == nil || !strings.HasPrefix(err.Error(), "timed out after 50ms") {
		t.Errorf("got %v, want a timeout", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.run(ctx, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
}

func TestHookMarker_ReportsWhetherServiceRestarted(t *testing.T) {
	script := `systemctl() { echo "InvocationID=$id"; }` + "\n" + strings.Replace(hookMarkerScript, "/var/lib/weir", t.TempDir()+"/weir", 1)
	for i, step := range [][3]string{
		{"read", "1", ""}, {"create", "1", ""}, {"read", "1", "unchanged"}, {"read", "2", "restarted"}, {"remove", "2", ""}, {"read", "2", ""},
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "unit=u action="+step[0]+" id="+step[1]+"\n"+script).CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != step[2] {
			t.Errorf("step %d, %q: got %q, %v", i, step, got, err)
		}
	}
}
