package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestVersionScript(t *testing.T) {
	script, err := filepath.Abs("../package/version.sh")
	if err != nil {
		t.Fatal(err)
	}
	const commit = "git commit -q --allow-empty -m change; "
	for _, c := range []struct{ name, setup, want string }{
		{"no tag", "", ""},
		{"tagged", "git tag v1.2.3", "1.2.3"},
		{"annotated tag", "git tag -a -m release v1.2.3", "1.2.3"},
		{"highest version", "git tag v1.9.0; git tag v1.10.0", "1.10.0"},
		{"later commit", "git tag v1.2.3; " + commit, "1.2.3+202601020304"},
		{"modified", "git tag v1.2.3; touch new", "1.2.3+202601020304"},
		{"tag on a later commit", commit + "git tag v1.2.3; git checkout -q HEAD~", ""},
		{"other tags", `git tag v1.2; git tag v1.2.3-rc.1; git tag v01.2.3; git tag 'v1.2.3"x'`, ""},
		{"inside another repository", "git tag v1.2.3; mkdir weir; cd weir", ""},
		{"overridden", "git tag v1.2.3; export WEIR_VERSION=2.0.0", "2.0.0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", "git init -q; git config user.name test; git config user.email test@example.org; "+commit+c.setup+"\n\"$0\"", script)
			cmd.Dir = t.TempDir()
			cmd.Env = append(os.Environ(), "WEIR_VERSION=", "TZ=Asia/Tokyo", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_COMMITTER_DATE=2026-01-02T03:04:05Z")
			if out, err := cmd.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != c.want {
				t.Errorf("got %q (%v), want %q", out, err, c.want)
			}
		})
	}
}
