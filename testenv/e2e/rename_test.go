package e2e

import (
	"strings"
	"testing"
)

// namedStack is the config of a single machine with no cluster on it.
const namedStack = `config:
  weir:cluster:
    machines: [{name: NAME, address: {{.Address}}, hostKey: {{.HostKey}}}]
    ssh: {privateKeyFile: {{.PrivateKeyFile}}}
`

// On a rename, Pulumi creates the new resource before deleting the old one. The deletion must not remove what
// was just installed on the machine.
func testRenameMachine_KeepsFiles(t *testing.T) {
	m := bareMachine(t, 3)
	p := newProject(t, "named")
	undo(t, m, resetHost)
	named := func(name string) {
		t.Helper()
		values := map[string]any{"Address": m.Address, "HostKey": m.HostKey, "PrivateKeyFile": m.PrivateKeyFile}
		p.setFile(t, fill(t, strings.Replace(namedStack, "NAME", name, 1), values))
	}
	const manifest = "/var/lib/weir/manifest/host.json"
	state := func() string {
		return strings.ReplaceAll(on(t, m, "cat "+manifest+"; ls -l "+limitsFile), `"old"`, `"new"`)
	}
	named("old")
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	before := state()

	named("new")
	r := p.mustOps(t, 0, "preview")
	wantAll(t, r.stdout, "change manifest "+manifest+" (machine renamed from old)", "remove Host old", "nothing is removed, because the machine was renamed to new")
	wantNone(t, r.stdout, "remove file", "remove directory")
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	after := state()
	// Ignore the manifest checksum, which includes the machine name.
	if withoutLines(after, `"sum"`) != withoutLines(before, `"sum"`) {
		t.Errorf("got these changes on the machine, want none:\n%s", difference(before, after))
	}
	r = p.mustOps(t, 0, "up", "--yes", "--no-verify")
	wantAll(t, r.stdout, ": no changes")
}

// Operators often symlink growing directories to a larger disk.
func testUp_PreservesSymlinkedDirectories(t *testing.T) {
	m := bareMachine(t, 3)
	p := newProject(t, "linked")
	undo(t, m, "rm -rf /srv/large; for d in /var/lib/weir /opt/weir; do if [ -L $d ]; then rm $d; fi; done")
	undo(t, m, resetHost)
	on(t, m, "for d in /var/lib/weir /opt/weir; do rm -rf $d; mkdir -p /srv/large$d; ln -s /srv/large$d $d; done")
	p.setFile(t, fill(t, hostOnly, map[string]any{"machine": m, "user": "root"})+"    ssh: {privateKeyFile: "+m.PrivateKeyFile+"}\n")
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	wantAll(t, p.mustOps(t, 0, "up", "--no-verify").stdout, ": no changes")
	p.mustOps(t, 0, "drift")
	on(t, m, "test -L /opt/weir -a -L /var/lib/weir -a -s /srv/large/var/lib/weir/manifest/host.json")
}

// withoutLines returns text without the lines that contain word.
func withoutLines(text, word string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !strings.Contains(line, word) {
			b.WriteString(line)
		}
	}
	return b.String()
}
