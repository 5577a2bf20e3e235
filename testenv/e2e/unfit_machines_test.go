package e2e

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"strings"
	"testing"
	"text/template"

	"golang.org/x/crypto/ssh"

	"weir/testenv"
)

// refusal is a config error or an unsuitable machine, with the messages expected from `ops up` and `ops
// preflight`. Each stack also has a valid machine, which must stay untouched too, because a failed check blocks
// all changes.
type refusal struct {
	name string
	// second, ssh and rest are fragments of the config. Empty ones default to valid values.
	second, ssh, rest string
	secrets           map[string]string
	// arrange breaks the second machine and registers a cleanup that repairs it.
	arrange func(t *testing.T, first, second testenv.Machine)
	// wantErr lists substrings that the error must contain: the machine or config path, the actual value, and
	// the expected value or a hint.
	wantErr []string
	// check is the preflight check that should fail for the second machine. The default is "ssh".
	check string
}

// Fragments of a valid config.
const (
	validSecond = "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}}"
	validSSH    = "{privateKeyFile: {{.second.PrivateKeyFile}}}"
	validRest   = `
    zookeeper: {heap: 256m}
    kafka: {allowAnonymous: true, heap: 256m}`
)

const refusedConfig = `config:
  weir:cluster:
    machines:
      - {name: bare-1, address: {{.first.Address}}, hostKey: {{.first.HostKey}}}
      - SECOND
    ssh: SSHREST
`

// setPasswords is a command that reads name:password lines and sets them with a cheap hash. sudo verifies the
// password at every step of a run, which takes 70ms with the default hash.
const setPasswords = "chpasswd --crypt-method SHA512 --sha-rounds 1000"

var refusals = []refusal{
	{
		name:    "host key mismatch",
		second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.first.HostKey}}}",
		wantErr: []string{"machine bare-2 ({{.second.Address}}:22)", "host key mismatch: got ", "expected ", "ssh-keyscan"},
	},
	{
		name:    "unauthorized private key",
		ssh:     "{privateKeyFile: {{.stranger}}}",
		wantErr: []string{"machine bare-1", "machine bare-2", "authentication failed for user root", "tried publickey", "authorized_keys"},
	},
	{
		name:    "missing sudo password",
		second:  "{name: bare-2, address: {{.second.Address}}, hostKey: {{.second.HostKey}}, user: anna}",
		wantErr: []string{"machine bare-2", "user anna cannot become root", "sudo requires a password", "ops secret set --stack refused sudoPassword"},
	},
	{
		name:    "no Java and no package repository",
		arrange: withoutJava,
		wantErr: []string{"machine bare-2", "cannot install openjdk-17-jre-headless", "E: ", "configure a package repository"},
		check:   "java",
	},
	{
		name: "port in use",
		arrange: func(t *testing.T, _, second testenv.Machine) {
			undo(t, second, "systemctl stop squatter")
			on(t, second, "systemd-run --quiet --unit squatter /usr/sbin/sshd -D -p 2181\n"+
				"for i in $(seq 100); do ss -Hltn | grep -q ':2181 ' && exit; sleep 0.05; done; exit 1")
		},
		wantErr: []string{"machine bare-2", "port 2181", "weir-zookeeper.service", "in use by sshd (pid ", "move it to another port"},
		check:   "ports",
	},
	{
		name: "disk too small",
		rest: "\n    zookeeper: {heap: 256m}\n    kafka: {allowAnonymous: true, heap: 256m, dataDir: /srv/small/kafka}",
		arrange: func(t *testing.T, _, second testenv.Machine) {
			undo(t, second, "umount /srv/small; rmdir /srv/small")
			on(t, second, "mkdir -p /srv/small; mount -t tmpfs -o size=64m small /srv/small")
		},
		wantErr: []string{"machine bare-2", "/srv/small/kafka has only 64 MiB free", "expected at least 1.0 GiB", "mount a larger disk"},
		check:   "space",
	},
	{
		name: "ports blocked between machines",
		arrange: func(t *testing.T, first, second testenv.Machine) {
			t.Cleanup(func() { heal(t, second) })
			if err := second.Cut(t.Context(), first.Address); err != nil {
				t.Fatal(err)
			}
		},
		wantErr: []string{"machine bare-2", "no response from {{.first.Address}}:2181, {{.first.Address}}:2888, {{.first.Address}}:3888", "firewall"},
		check:   "reach",
	},
}

func testUp_RejectsMachinesThatAreNotFit(t *testing.T) {
	t.Parallel() // this test uses dedicated machines
	wantRefusals(t, refusals)
}

func wantRefusals(t *testing.T, cases []refusal) {
	machines := bareMachines(t, 1, 2)
	first, second := machines[0], machines[1]
	newUsers(t, second)
	values := map[string]any{
		"first": first, "second": second, "nobody": bareAddress(t, 250),
		"empty": newFile(t, "known_hosts", ""), "stranger": unauthorizedKey(t),
	}
	// All cases can share one stack, because a rejected run adds nothing to its state.
	p := newProject(t, "refused")
	p.initPulumiStack(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			c.write(t, p, values)
			if c.arrange != nil {
				c.arrange(t, first, second)
			}
			before := []string{fingerprint(t, first), fingerprint(t, second)}
			r := p.mustOps(t, 1, "up", "--yes")
			for _, part := range c.wantErr {
				wantAll(t, r.stderr, fill(t, part, values))
			}
			wantCleanOutput(t, r, c.secrets)
			checked := p.preflight(t, 10)
			wantCleanOutput(t, checked.result, c.secrets)
			found := checked.refusal(cmp.Or(c.check, "ssh"), second.Name).Found
			if c.check == "" {
				// Strip the network error, whose text depends on the timeout.
				found, _, _ = strings.Cut(found, ": ")
			}
			// Strip the PID, because a child of sshd may briefly hold the port too.
			found, _, _ = strings.Cut(found, " (pid ")
			if found == "" || !strings.Contains(r.stderr, found) {
				t.Errorf("check %s on %s: got %q, want the finding that ops up reports:\n%s", cmp.Or(c.check, "ssh"), second.Name, found, checked.stdout)
			}
			wantUnchanged(t, first, before[0])
			wantUnchanged(t, second, before[1])
		})
	}
	if state := p.shell(t, 0, "pulumi stack export").all(); strings.Contains(state, "weir:index:") {
		t.Errorf("got resources in the state of a refused stack, want none:\n%s", state)
	}
}

// write writes the stack file and secrets for the case.
func (c refusal) write(t *testing.T, p project, values map[string]any) {
	t.Helper()
	config := strings.NewReplacer(
		"SECOND", cmp.Or(c.second, validSecond), "SSH", cmp.Or(c.ssh, validSSH), "REST", cmp.Or(c.rest, validRest),
	).Replace(refusedConfig)
	p.setFile(t, fill(t, config, values))
	p.setPulumiSecrets(t, c.secrets)
}

// newUsers creates two users that accept the machine's SSH key: anna, who needs a password for sudo, and bert,
// who has no sudo access.
func newUsers(t *testing.T, m testenv.Machine) {
	t.Helper()
	undo(t, m, "userdel --remove anna 2>/dev/null; userdel --remove bert 2>/dev/null; rm -f /etc/sudoers.d/anna")
	on(t, m, `for user in anna bert; do
  useradd --create-home --shell /bin/bash "$user"
  install -d -m 0700 -o "$user" -g "$user" "/home/$user/.ssh"
  install -m 0600 -o "$user" -g "$user" /root/.ssh/authorized_keys "/home/$user/.ssh/authorized_keys"
done
printf '%s\n' anna:`+usersPassword+` bert:`+usersPassword+` | `+setPasswords+`
echo 'anna ALL=(ALL) ALL' >/etc/sudoers.d/anna`)
}

// withoutJava makes a machine look as if Java had never been installed, and removes its package sources.
func withoutJava(t *testing.T, _, m testenv.Machine) {
	t.Helper()
	undo(t, m, "cd /root/java; cp -p status /var/lib/dpkg/status; mv java /usr/bin/java; cp -a apt/. /etc/apt/; cd /; rm -rf /root/java")
	on(t, m, `mkdir /root/java; cd /root/java
cp -p /var/lib/dpkg/status status
cp -a /etc/apt apt
mv /usr/bin/java java
awk 'BEGIN { RS = ""; ORS = "\n\n" } $2 !~ /^openjdk/' status >/var/lib/dpkg/status
find /etc/apt -type f \( -name '*.list' -o -name '*.sources' \) -delete`)
}

// fill executes text as a template with the given values.
func fill(t *testing.T, text string, values map[string]any) string {
	t.Helper()
	var b bytes.Buffer
	if err := template.Must(template.New("").Option("missingkey=error").Parse(text)).Execute(&b, values); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// unauthorizedKey returns the path of a private key that no machine accepts.
func unauthorizedKey(t *testing.T) string {
	t.Helper()
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(key, "stranger")
	if err != nil {
		t.Fatal(err)
	}
	return newFile(t, "stranger", string(pem.EncodeToMemory(block)))
}
