package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Tests run go and other programs that write to a cache, so the caller's private directories must not reach them.
func TestAsNobody_CachesAreWritable(t *testing.T) {
	if os.Getuid() == 0 {
		out, err := exec.CommandContext(t.Context(), "unshare", "--mount", "true").CombinedOutput()
		if err != nil {
			t.Skipf("as-nobody.sh needs a mount namespace: %v\n%s", err, out)
		}
	}
	const script = `#!/bin/sh -e
for dir in "$(go env GOCACHE)" "$(go env GOMODCACHE)" "${XDG_CACHE_HOME:-$HOME/.cache}"; do
    mkdir -p "$dir/written"
done
`
	binary := filepath.Join(t.TempDir(), "write-caches")
	if err := os.WriteFile(binary, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "../as-nobody.sh", binary)
	cmd.Env = os.Environ()
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPATH", "XDG_CACHE_HOME"} {
		cmd.Env = append(cmd.Env, name+"="+t.TempDir())
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("writing to the caches failed: %v\n%s", err, out)
	}
}
