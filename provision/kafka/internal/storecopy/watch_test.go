package storecopy

import (
	"os/exec"
	"testing"
)

// The function runs in a real shell. Only systemctl and the checker, which needs a JVM, are replaced.
func TestWatchStores_RequestsOneReloadPerValidRenewal(t *testing.T) {
	const steps = `mode= work=. no_compiler=4 year=2999 findings= code=0
systemctl() { [ "$1" = is-active ] || echo "$year-01-01"; }
store_check() { printf "$findings"; return "$code"; }
run() { (watch_stores . kafka source 'key store') 2>&1 || echo "$1: failed"; if rm new-broker 2>/dev/null; then echo "$1: reload"; fi; }
echo 1 >'key store'; run 'older than the broker'
year=2000; run renewed; run unchanged
echo 2 >'key store'; findings='installed\tmismatch\n'; run invalid
findings= code=1; run unchecked
code=4; run 'no compiler'
`
	const want = "renewed: reload\nrejected: mismatch\ninvalid: failed\nrejected: the key stores could not be validated\nunchecked: failed\nno compiler: reload\n"
	cmd := exec.CommandContext(t.Context(), "sh", "-uc", watchFunction+steps)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("got %v and\n%swant\n%s", err, out, want)
	}
}
