package connectcmd

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/connect/mirror"
)

func TestCheckResettable(t *testing.T) {
	for name, refused := range map[string]bool{"mirror.old.topics": true, "mirror.old.groups": true, "mirrored": false} {
		if err := checkResettable(name); (err != nil) != refused || refused && !strings.Contains(err.Error(), "belongs to mirror old,") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestWriteMirrors_CaughtUpIsNotSafe(t *testing.T) {
	all := []mirror.Status{{CaughtUp: true, Blockers: []string{"a reason"}}}
	for noCompare, want := range map[bool]string{true: "\ncaught up; the records were not compared\n", false: "\nnot safe to cut over:\n  a reason\n"} {
		var out strings.Builder
		var plain table.Style
		if err := writeMirrors(&out, all, noCompare, plain); err != nil || !strings.HasSuffix(out.String(), want) {
			t.Errorf("got %q, %v; want %q", &out, err, want)
		}
	}
	if outcome(all, true) == nil {
		t.Error("--require-safe accepts a mirror that has only caught up")
	}
}
