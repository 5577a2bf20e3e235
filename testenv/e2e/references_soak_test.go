//go:build soak

package e2e

import (
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"weir/testenv"
	"weir/testenv/child"
)

const referencesStack = "secrefs"

const referencesConfig = `config:
  weir:sshPrivateKey: {file: {{.machine.PrivateKeyFile}}}
  weir:sudoPassword: {env: WEIR_TEST_SUDO}
  weir:password.shop:
    command: echo run >>resolved; age --decrypt -i age.key shop.age
  weir:cluster:
    machines:
      - {name: ref-1, address: {{.machine.Address}}, hostKey: {{.machine.HostKey}}, user: anna}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 256m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
      tls: {}
      security: {}
    users:
      shop: {write: [orders]}
    topics:
      - {name: orders, partitions: 1, replicationFactor: 1, config: {retention.ms: 86400000}}
`

func TestSecretReferencesAndJournal_Soak(t *testing.T) {
	const shopPassword, rotated = "shop-password-marker", "rotated-sudo-marker"
	child.Program(t, "age")
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), referencesStack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	m, err := testenv.Ensure(t.Context(), testenv.Spec{
		Stack: referencesStack, Name: "ref-1", Subnet: "172.30.142.0/24", Address: "172.30.142.11", KeysDir: t.TempDir(), Disposable: true,
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	newUsers(t, m)
	p := newTestProject(t)
	if err := p.write(referencesStack, fill(t, referencesConfig, map[string]any{"machine": m})); err != nil {
		t.Fatal(err)
	}
	sh := func(t *testing.T, line string) string {
		t.Helper()
		c := exec.CommandContext(t.Context(), "sh", "-ec", line)
		c.Dir = p.dir
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	var output strings.Builder
	ops := func(t *testing.T, code int, line string) string {
		t.Helper()
		r := p.mustOps(t, code, append([]string{"--stack", referencesStack}, strings.Fields(line)...)...)
		output.WriteString(r.all())
		return r.all()
	}
	lines := func(t *testing.T) string { return on(t, m, "journalctl --sync; journalctl -t weir -o cat") }
	sh(t, `age-keygen -o age.key; printf '%s\r\n' `+shopPassword+` | age --encrypt -i age.key -o shop.age; git init -q`)
	const commitAll = "git add Pulumi*.yaml; git -c user.name=ci -c user.email=ci@example.org commit -qm change; git rev-parse HEAD"
	t.Setenv("WEIR_TEST_SUDO", usersPassword)
	me, userErr := user.Current()
	host, hostErr := os.Hostname()
	if err := errors.Join(userErr, hostErr); err != nil {
		t.Fatal(err)
	}
	wantLine := func(t *testing.T, commit, action string) {
		t.Helper()
		line := regexp.MustCompile(`(?m)^user=` + regexp.QuoteMeta(me.Username+" host="+host) + ` commit=` + commit + `(-dirty)? stack=secrefs run=\d\S+ action="` + regexp.QuoteMeta(action) + `.*`)
		all := lines(t)
		if !line.MatchString(all) {
			t.Errorf("got this journal, want a line that matches %s:\n%s", line, all)
		}
		t.Log(line.FindString(all))
	}
	commit := sh(t, commitAll)

	step(t, "up resolves each reference once", func(t *testing.T) {
		wantNone(t, ops(t, 0, "up --yes --no-verify"), "journal")
		if runs := sh(t, "cat resolved"); runs != "run" {
			t.Errorf("got %d runs of the command, want 1", strings.Count(runs, "run"))
		}
		for _, action := range []string{"start service weir-kafka.service", "create topic orders", "create password shop"} {
			wantLine(t, commit, action)
		}
		dir := filepath.Join(t.TempDir(), "client")
		ops(t, 0, "user credentials shop --dir "+dir)
		wantAll(t, sh(t, "cat "+dir+"/client.properties"), `password="`+shopPassword+`"`)
	})
	step(t, "no line without a change", func(t *testing.T) {
		before := lines(t)
		wantAll(t, ops(t, 0, "up --yes --no-verify"), "no changes")
		sh(t, "sed -i s/86400000/172800000/ Pulumi.secrefs.yaml; mv age.key away.key")
		wantAll(t, ops(t, 1, "up --yes --no-verify"), "cannot read secret password.shop")
		wantAll(t, ops(t, 0, "topic describe orders"), "86400000")
		sh(t, "mv away.key age.key")
		if after := lines(t); after != before {
			t.Errorf("got new journal lines, want none:\n%s", difference(before, after))
		}
	})
	step(t, "pulumi up", func(t *testing.T) {
		commit = sh(t, commitAll)
		output.WriteString(p.forStack(referencesStack).shell(t, 0, "pulumi up --yes --skip-preview --diff").all())
		wantLine(t, commit, "change topic orders")
	})
	step(t, "commands use a rotated password", func(t *testing.T) {
		on(t, m, "echo anna:"+rotated+" | "+setPasswords)
		t.Setenv("WEIR_TEST_SUDO", rotated)
		wantAll(t, ops(t, 0, "exec --root -- id -un"), "root")
		wantAll(t, ops(t, 3, "ssh ref-1 -- exit 3")+ops(t, 0, "console consumer orders --to-end")+ops(t, 0, "runs"), "exec --stack secrefs --root -- id -un", "ssh --stack secrefs ref-1 -- exit 3", "console consumer")
		ops(t, 0, "topic create extra --partitions 1 --yes")
		for _, command := range []string{"exec --stack secrefs --root -- id -un", "ssh --stack secrefs ref-1 -- exit 3", "topic create --stack secrefs extra"} {
			wantLine(t, commit, "ops "+command)
		}
		wantNone(t, ops(t, 0, "up --yes --no-verify"), "restart", "warning: machine")
	})
	step(t, "no value is printed or stored", func(t *testing.T) {
		t.Setenv("WEIR_TEST_SUDO", rotated)
		bundle := filepath.Join(t.TempDir(), "bundle.tar.gz")
		ops(t, 0, "support-bundle --no-verify --file "+bundle)
		key, err := os.ReadFile(m.PrivateKeyFile)
		if err != nil {
			t.Fatal(err)
		}
		secrets := append(bodyLines(string(key)), shopPassword, usersPassword, rotated)
		wantNoFileWith(t, p.dir, secrets)
		wantNone(t, output.String()+sh(t, "tar -xzOf "+bundle)+on(t, m, "journalctl -o cat; cat /var/log/weir/*.jsonl"), secrets...)
	})
}
