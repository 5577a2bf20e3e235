package unit

import (
	"os/exec"
	"strings"
	"testing"
)

func TestNeeds_PrivateParentDirectory_WithRoot(t *testing.T) {
	const setup = `unit=test config=
systemctl() { echo User=nobody; }
parent=$(mktemp -d -p "$1") && install -d -m 750 -o "$2" "$parent/data" || exit
trap 'rm -r "$parent"' EXIT
`
	for _, c := range []struct {
		name, below, owner string
		wantDamage         bool
	}{
		{"the unit mounts a directory in a home", "/home", "nobody", false},
		{"the mounted directory has another owner", "/home", "root", true},
		{"the unit cannot pass any other private directory", "/tmp", "nobody", true},
	} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", setup+FilesScript+`needs -w "$parent/data"`, "sh", c.below, c.owner).CombinedOutput()
		if got := strings.Contains(string(out), "is not accessible to nobody"); err != nil || got != c.wantDamage {
			t.Errorf("%s: got %q and error %v, want damage: %t", c.name, out, err, c.wantDamage)
		}
	}
}
