package e2e

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// hostOnly is a single-machine stack with no services, the smallest config that modifies a machine.
const hostOnly = `config:
  weir:cluster:
    machines:
      - {name: bare-3, address: {{.machine.Address}}, hostKey: {{.machine.HostKey}}, user: {{.user}}}
`

func testSecrets_NotLeakedToOutputOrFiles(t *testing.T) {
	m := bareMachine(t, 3)
	newUsers(t, m)
	key, err := os.ReadFile(m.PrivateKeyFile)
	if err != nil {
		t.Fatal(err)
	}
	p := newProject(t, "secretive")
	p.setFile(t, fill(t, hostOnly, map[string]any{"machine": m, "user": "anna"}))
	p.initPulumiStack(t)
	p.setPulumiSecrets(t, map[string]string{"sshPrivateKey": string(key), "sudoPassword": usersPassword})

	var output strings.Builder
	run := func(args ...string) result {
		r := p.mustOps(t, 0, args...)
		output.WriteString(r.all())
		return r
	}
	run("up", "--yes", "--no-verify")
	on(t, m, "chmod 0700 /etc/weir")
	wantAll(t, run("preview").stdout, "/etc/weir", "0700")
	for range 2 { // the drift must still be reported after a refresh
		drifted := p.mustOps(t, 10, "drift")
		wantAll(t, drifted.stdout, "bare-3  directory /etc/weir: 0700 root:root; expected 0755 root:root", "1 difference;")
		output.WriteString(drifted.all())
		wantAll(t, run("stack", "refresh").stdout, "1 difference;")
	}
	state := p.shell(t, 0, "pulumi stack export").all()
	wantAll(t, state, "weir:index:Host", "bare-3")
	output.WriteString(state)
	secrets := append(bodyLines(string(key)), usersPassword)
	wantNoFileWith(t, p.dir, secrets)
	run("down", "--yes")
	wantNone(t, output.String(), secrets...)
}

func testUp_RejectsMachineOfAnotherCluster(t *testing.T) {
	machines := bareMachines(t, 1, 3)
	free, taken := machines[0], machines[1]
	p := newProject(t, "first")
	values := map[string]any{"free": free, "machine": taken, "user": "root"}
	login := "    ssh: {privateKeyFile: {{.machine.PrivateKeyFile}}}\n"
	p.setFile(t, fill(t, hostOnly+login, values))
	second := hostOnly + "      - {name: bare-1, address: {{.free.Address}}, hostKey: {{.free.HostKey}}}\n" + login +
		"    zookeeper: {}\n    kafka: {allowAnonymous: true}\n"
	p.forStack("second").setFile(t, fill(t, second, values))
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	before := []string{fingerprint(t, free), fingerprint(t, taken)}
	r := p.forStack("second").mustOps(t, 1, "up", "--yes")
	wantAll(t, r.stderr, "machine bare-3", `belongs to cluster "first"`, `expected an unused machine or a member of cluster "second"`, "/var/lib/weir/manifest/host.json", "remove the machine from that cluster first")
	wantCleanOutput(t, r, nil)
	wantUnchanged(t, free, before[0])
	wantUnchanged(t, taken, before[1])
	p.mustOps(t, 0, "down", "--yes")
	if left := on(t, taken, "find /etc/weir* /opt/weir /var/lib/weir /etc/sysctl.d/*weir* /etc/systemd/system/*weir* -not -type d 2>/dev/null || true"); left != "" {
		t.Errorf("after ops down: got these files, want none:\n%s", left)
	}
}

// bodyLines returns the lines of a PEM key without its header and footer.
func bodyLines(pem string) []string {
	lines := strings.Split(strings.TrimSpace(pem), "\n")
	return lines[1 : len(lines)-1]
}

// wantNoFileWith checks that no file under dir contains any of the secrets.
func wantNoFileWith(t *testing.T, dir string, secrets []string) {
	t.Helper()
	seen := 0
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		seen++
		text, err := os.ReadFile(path)
		for _, secret := range secrets {
			if strings.Contains(string(text), secret) {
				t.Errorf("%s: got the secret %.12s... in plain text, want it encrypted", path, secret)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if seen < 5 { // expect at least the config, passphrase, checkpoint, backups and history
		t.Errorf("got %d files to search, want at least 5, including the state", seen)
	}
}
