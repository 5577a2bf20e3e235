package supportbundle

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/network/networktest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func pemKey(body string) string {
	return "-----BEGIN PRIVATE KEY-----\n" + body + "\n-----END PRIVATE KEY-----\n"
}

// Each text hides the word planted, and must keep the word visible.
func TestMasked(t *testing.T) {
	for _, c := range []struct{ name, known, text string }{
		{"key that starts like a known key", pemKey("known"), pemKey("planted") + "visible"},
		{"known secret escaped for a properties file", `ü\planted`, `visible=\u00fc\\planted`},
		{"known secret in a URL path", "planted value", "/visible/planted%20value"},
		{"password from a known JAAS setting", `x required username="visible" password="planted";`, "visible cannot log in with planted"},
		{"password from a known URL", "postgres://visible:planted%21@db/shop", "visible cannot log in with planted!"},
		{"certificate in a known secret", "-----BEGIN CERTIFICATE-----\nvisible\n-----END CERTIFICATE-----\n" + pemKey("planted"), "visible planted"},
		{"PLAIN users", "", `sasl.jaas.config=x required username="visible" user_shop="planted" user_till=planted;`},
		{"JAAS setting in JSON", "", `"sasl.jaas.config": "x required password=\"a planted\" user_shop=\"planted\" username=\"visible\";"`},
		{"URL", "", "ExecStart=weir-popularity --state=postgres://shop:planted@visible/db"},
		{"URL parameter", "", "jdbc:postgresql://visible/db?user=shop&password=planted"},
		{"continuation lines", "", "ssl.key.password=a \\\n  planted \\\n  planted\nvisible=1"},
		{"YAML block scalar", "", "config:\n  ssl.keystore.key: |\n    planted\n\n    planted\n  visible: 1"},
		{"names that end in key", "", "aws.secret.access.key=planted\nfs.azure.accountKey: planted\nssl.keystore.type=visible"},
		{"HTTP credentials", "", "basic.auth.user.info=shop:planted\nvisible Authorization: Bearer planted"},
		{"Hadoop property", "", "<name>fs.s3a.secret.key</name>\n<value>planted</value><name>a</name><value>visible</value>"},
		{"listener named passwords", "", "listener.name.passwords.ssl.client.auth=visible\nssl.key.password=planted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var a Archive
			a.AddSecrets(c.known)
			if got := a.Masked(c.text); strings.Contains(got, "planted") || !strings.Contains(got, "visible") {
				t.Errorf("%q became %q", c.text, got)
			}
		})
	}
}

func TestEnvironmentSecrets(t *testing.T) {
	got := EnvironmentSecrets([]string{"WEIR_CA_PASSPHRASE=a=b", "VAULT_TOKEN=c", "AWS_SECRET_ACCESS_KEY=d", "PULUMI_CONFIG_PASSPHRASE_FILE=/file", "HOME=/root"})
	if want := []string{"a=b", "c", "d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// With an inventory file, only the machine knows the brokers' secrets. The scripts run in a real shell.
func TestCollect_RedactsSecretsOfMachines(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		kafka.SecretsFile: "plugin.licence=planted-licence\nplugin.pin=pl4\n", "server.properties": "broker.rack=visible\n", "store.der": "planted-store",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	shell := func(s remote.Script, _ []byte) (remote.Result, error) {
		text := strings.Replace(s.Text, "set -- "+remote.Quote("/etc/weir")+" ", "set -- "+remote.Quote(dir)+" ", 1)
		out, err := exec.CommandContext(t.Context(), "sh", "-c", text).Output()
		return remote.Result{Stdout: out}, err
	}
	c := inventory.Cluster{
		Name: "test", Machines: []inventory.Machine{{Name: "a", Address: "127.0.0.1", Host: remote.Host{Name: "a"}}},
		Kafka: &inventory.Kafka{Version: "4.4.0", Unit: kafka.Unit, Brokers: map[string]int32{"a": 0}, ConfigFile: dir + "/server.properties"},
	}
	s, err := opsconn.Open(t.Context(), c, opsconn.Options{
		Network: networktest.New(t),
		OnlySSH: true,
		Connect: func(context.Context, remote.Host) (opsconn.Connection, error) {
			return fakeMachine{remotetest.New("a").
				On(remotetest.Step("read the secrets to redact"), shell).
				On(remotetest.Step("collect diagnostics"), shell).
				On(remotetest.Step("read the journal"), remotetest.Stdout(`{"__REALTIME_TIMESTAMP": "1000000", "_SYSTEMD_UNIT": "weir-kafka.service", "MESSAGE": "rejected planted-licence"}`+"\n")).
				On(remotetest.Any(), remotetest.Exit(1, ""))}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	file := filepath.Join(t.TempDir(), "b.tar.gz")
	a, err := Create(file, time.Unix(1, 0), nil)
	if err == nil {
		err = Collect(t.Context(), a, Source{Session: s})
	}
	if err == nil {
		_, err = a.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	files := unpack(t, file)
	for name, text := range files {
		if strings.Contains(text, "planted") || strings.Contains(text, "=pl4") {
			t.Errorf("%s has a secret:\n%s", name, text)
		}
	}
	for name, want := range map[string][]string{"machines/a.txt": {"broker.rack=visible", kafka.SecretsFile, "store.der"}, "logs/a/weir-kafka.log": {"rejected " + hidden}} {
		for _, part := range want {
			if !strings.Contains(files["b/"+name], part) {
				t.Errorf("%s lacks %q:\n%s", name, part, files["b/"+name])
			}
		}
	}
}
