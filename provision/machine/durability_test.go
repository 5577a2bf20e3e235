package machine

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
)

// flushLog runs commands after the functions of the apply script, in a real shell. It returns the calls of sync and mv,
// one line for each flushed path, with root omitted from all paths.
func flushLog(t *testing.T, root, commands string, stdin []byte) string {
	t.Helper()
	bin := t.TempDir()
	log := filepath.Join(bin, "log")
	for name, record := range map[string]string{"sync": `printf 'sync %s\n' "$@"`, "mv": `for to do :; done; echo "rename to $to"`, "systemctl": `echo "systemctl $1"`} {
		text := fmt.Sprintf("#!/bin/sh\n{ %s; } >>%s\n", record, remote.Quote(log))
		if name != "systemctl" {
			text += "PATH=/usr/bin:/bin exec " + name + ` "$@"` + "\n"
		}
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	script := fmt.Sprintf("aside_dir=%[1]s/aside new_prefix=.new. unit_dir=%[1]s/units\n%s%sPATH=%s:$PATH\n%s",
		remote.Quote(root), applyFunctions, treeFunction, remote.Quote(bin), commands)
	cmd := exec.Command("sh", "-c", script)
	cmd.Stdin = bytes.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), root, "")
}

func TestApply_FlushesBeforeAndAfterRenames(t *testing.T) {
	owner := fmt.Sprintf("%d %d", os.Getuid(), os.Getgid())
	for _, c := range []struct{ name, command, want string }{
		{"file in a new directory", "put ROOT/etc/f " + owner + " 0644 1 " + Digest("x"), "sync /\nsync /etc/.new.f\nrename to /etc/f\nsync /etc/\n"},
		{"directory", "directory ROOT/a/b " + owner + " 0755", "sync /\nsync /a/\nsync /a/b\n"},
		{"link", "link ROOT/current /release", "rename to /current\nsync /\n"},
		{"enabled unit", "mkdir -p ROOT/units/x.wants; enable u", "systemctl enable\nsync /units/\nsync /units/x.wants\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			if got := flushLog(t, root, strings.ReplaceAll(c.command, "ROOT", remote.Quote(root)), []byte("x")); got != c.want {
				t.Errorf("got\n%swant\n%s", got, c.want)
			}
		})
	}
}

func TestUnpack_FlushesReleaseAndFingerprintFirst(t *testing.T) {
	root, sums := t.TempDir(), Digest("jar")+"  libs/a.jar\n"
	pack := exec.Command("sh", "-ec", `mkdir libs; printf jar >libs/a.jar; printf %s "$0" >SHA256SUMS; tar -cf - .`, sums)
	pack.Dir = t.TempDir()
	archive, err := pack.Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := remote.Quote(root + "/r")
	log := flushLog(t, root, fmt.Sprintf("unpack %[1]s %s %d -xf fresh\ntree %[1]s | cmp - %[1]s.tree", dir, Digest(sums), len(archive)), archive)
	before, inOrder := strings.CutSuffix(log, "sync /r.tree.new\nrename to /r.tree\nsync /\nrename to /r\nsync /\n")
	for _, path := range []string{"", "/SHA256SUMS", "/libs", "/libs/a.jar"} {
		if !inOrder || !strings.Contains(before, "sync /.new-r"+path+"\n") {
			t.Fatalf("want the release's %q and the fingerprint on disk before the release is renamed, got\n%s", path, log)
		}
	}
}
