package parse_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/provision/problem"
	"weir/provision/remote"
	"weir/testenv/golden"
)

// Each file in testdata/config is a complete Pulumi.<stack>.yaml. Its golden file lists the problems or, if the
// file is valid, contains the resulting config and inventory.
func TestParseFile(t *testing.T) {
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no test files: %v", err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			golden.File(t, strings.TrimSuffix(file, ".yaml")+".golden", outcome(t, name, text))
		})
	}
}

func outcome(t *testing.T, name string, text []byte) string {
	t.Helper()
	c, err := parse.File(parsetest.Source(name), text)
	if err != nil {
		if _, ok := err.(*problem.Error); !ok {
			t.Fatalf("got error of type %T, want *problem.Error", err)
		}
		return err.Error() + "\n"
	}
	var b strings.Builder
	for _, w := range catalog.Warnings(c) {
		fmt.Fprintf(&b, "warning: %s\n", w)
	}
	for _, part := range []any{c, catalog.Inventory(c, "/project")} {
		_, isConfig := part.(config.Config)
		omitZero := jsonv2.OmitZeroStructFields(isConfig)
		shown, err := jsonv2.Marshal(part, json.DefaultOptionsV1(), omitZero, jsontext.WithIndent("  "))
		if err != nil {
			t.Fatal(err)
		}
		b.Write(append(shown, '\n'))
	}
	return b.String()
}

func TestParse_RejectsMissingFile(t *testing.T) {
	src := parsetest.Source("demo")
	src.Exists = func(path string) bool { return path == "/home/fams/.ssh/known_hosts" }
	src.Cluster = []byte(`{"machines": [{"name": "a", "address": "10.0.0.1"}],
		"ssh": {"privateKeyFile": "keys/id", "knownHosts": "~/.ssh/known_hosts"}}`)
	_, err := parse.Cluster(src)
	want := "ssh.privateKeyFile: file /project/keys/id does not exist or is not readable"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// A teammate who does not have the configured key file falls back to the OpenSSH defaults.
func TestParse_FallsBackWhenKeyFileIsMissing(t *testing.T) {
	config := filepath.Join(t.TempDir(), ".ssh", "config")
	if err := os.Mkdir(filepath.Dir(config), 0o700); err != nil {
		t.Fatal(err)
	}
	home := filepath.Dir(filepath.Dir(config))
	if err := os.WriteFile(config, []byte("Host 10.0.0.1\n  IdentityFile "+home+"/.ssh/work\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, ssh, has, key, user string }{
		{"personal OpenSSH configuration", `"privateKeyFile": "~/.ssh/id_ed25519"`, "config work", home + "/.ssh/work", "root"},
		{"default OpenSSH key", `"privateKeyFile": "~/.ssh/id_ed25519", "user": "ann"`, "id_rsa", home + "/.ssh/id_rsa", "ann"},
		{"no configuration", `"config": "~/.ssh/config"`, "id_ecdsa", home + "/.ssh/id_ecdsa", "root"},
		{"no configuration, and a key", `"config": "~/.ssh/config", "privateKeyFile": "~/.ssh/id_rsa"`, "id_rsa", home + "/.ssh/id_rsa", "root"},
		{"none of these", `"privateKeyFile": "~/.ssh/id_ed25519"`, "", "", ""},
	} {
		src := parsetest.Source("demo")
		src.Home = home
		src.Exists = func(path string) bool {
			return filepath.Dir(path) == home+"/.ssh" && slices.Contains(strings.Fields(c.has), filepath.Base(path))
		}
		src.Cluster = []byte(`{"machines": [{"name": "a", "address": "10.0.0.1", "hostKey": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx"}], "kafka": {"mode": "kraft", "version": "4.4.0"}, "ssh": {` + c.ssh + `}}`)
		got, err := parse.Cluster(src)
		if c.key == "" {
			if err == nil || !strings.Contains(err.Error(), "id_ed25519 does not exist or is not readable") {
				t.Errorf("%s: got %v", c.name, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		if h := catalog.Inventory(got, "/project").Machines[0].Host; h.PrivateKeyFile != c.key || h.User != c.user {
			t.Errorf("%s: logs in as %s with %s, want %s with %s", c.name, h.User, h.PrivateKeyFile, c.user, c.key)
		}
	}
}

// Team members use their key files, while CI uses the secret key.
func TestParse_UsesSecretKeyWhenKeyFileIsMissing(t *testing.T) {
	for has, want := range map[string]remote.Host{
		"/home/fams/.ssh/id_ed25519": {PrivateKeyFile: "/home/fams/.ssh/id_ed25519"},
		"":                           {PrivateKey: "a key"},
	} {
		src := parsetest.Source("demo")
		src.Exists = func(path string) bool { return path == has }
		src.Secrets.SSHPrivateKey = config.NewSecret("a key")
		src.Cluster = []byte(`{machines: [{name: a, address: 10.0.0.1, hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx}], ssh: {privateKeyFile: ~/.ssh/id_ed25519}}`)
		got, err := parse.Cluster(src)
		if err != nil {
			t.Errorf("with %q: %v", has, err)
			continue
		}
		h := catalog.Inventory(got, "/project").Machines[0].Host
		if h.PrivateKeyFile != want.PrivateKeyFile || h.PrivateKey != want.PrivateKey {
			t.Errorf("with %q: logs in with file %q and key %q", has, h.PrivateKeyFile, h.PrivateKey)
		}
	}
}

func TestParse_TildePathRequiresHome(t *testing.T) {
	src := parsetest.Source("demo")
	src.Home = ""
	src.Cluster = []byte(`{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, knownHosts: ~/.ssh/known_hosts}}`)
	_, err := parse.Cluster(src)
	if err == nil || !strings.Contains(err.Error(), "the home directory is unknown") {
		t.Errorf("got %v, want a problem with the home directory", err)
	}
}

func TestParse_RejectsMalformedInput(t *testing.T) {
	for name, text := range map[string]string{
		"empty":          " \n",
		"invalid YAML":   "{",
		"a bare word":    "cluster",
		"a list":         "[]",
		"only a comment": "# nothing",
	} {
		t.Run(name, func(t *testing.T) {
			src := parsetest.Source("demo")
			src.Cluster = []byte(text)
			if _, err := parse.Cluster(src); err == nil {
				t.Errorf("Parse(%q) gave no error", text)
			}
		})
	}
}

func TestParse_RejectsCollidingTopicNames(t *testing.T) {
	for other, want := range map[string]string{
		"my.topic": `topics[1].name: duplicate topic name "my.topic"`,
		"my_topic": `topics[1].name: "my_topic" collides with topic "my.topic" because Kafka treats '.' and '_' as the same in metric names; choose a different name`,
	} {
		src := parsetest.Source("demo")
		src.Cluster = []byte("{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true}, kafka: {mode: kraft}, topics: [{name: my.topic, replicationFactor: 1}, {name: " + other + ", replicationFactor: 1}]}")
		if _, err := parse.Cluster(src); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %q", other, err, want)
		}
	}
}

func TestParse_RejectsOctalNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"partitions: 10": "", "partitions: 0x10": "", `config: {retention.ms: "010"}`: "",
		"partitions: 010": "topics[0].partitions: YAML parses 010 as an octal number; remove the leading zero",
		"partitions: 08":  "topics[0].partitions: expected an integer, got the number 08",
	} {
		src := parsetest.Source("demo")
		src.Cluster = []byte("{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true}, kafka: {mode: kraft}, topics: [{name: t, replicationFactor: 1, " + text + "}]}")
		_, err := parse.Cluster(src)
		if (want == "" && err != nil) || (want != "" && (err == nil || err.Error() != want)) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestParse_ClusterNameDefaultsToStackName(t *testing.T) {
	for name, want := range map[string]string{"demo": "", "My_Stack": "name: is required"} {
		src := parsetest.Source(name)
		src.Cluster = []byte(`machines: [{name: a, address: 172.30.77.11, container: true}]`)
		c, err := parse.Cluster(src)
		if want == "" && (err != nil || c.Name != name) {
			t.Errorf("stack %s: got name %q and error %v", name, c.Name, err)
		}
		if want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("stack %s: got %v, want %s...", name, err, want)
		}
	}
}

func TestSecret_RedactedInAllFormats(t *testing.T) {
	const text = "correct horse"
	c := config.Config{Secrets: config.Secrets{SSHPassword: config.NewSecret(text)}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		for _, value := range []any{c, &c, c.Secrets, c.Secrets.SSHPassword} {
			if shown := fmt.Sprintf(verb, value); strings.Contains(shown, text) || strings.Contains(shown, fmt.Sprintf("%x", text)) {
				t.Errorf("%s of %T shows the secret: %s", verb, value, shown)
			}
		}
	}
	encoded, err := json.Marshal(c)
	if err != nil || strings.Contains(string(encoded), text) {
		t.Errorf("JSON shows the secret: %s (error %v)", encoded, err)
	}
	if got := c.Secrets.SSHPassword.Reveal(); got != text {
		t.Errorf("Reveal() = %q, want %q", got, text)
	}
}

// FuzzParse checks that any input yields either problems or a consistent config.
func FuzzParse(f *testing.F) {
	files, _ := filepath.Glob("testdata/*.yaml")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add([]byte("config: {weir:cluster: &a {machines: [*a], ssh: *a}}"))
	f.Add([]byte("config: {weir:cluster: {topics: [&t {name: a, <<: [*t, *t, *t, *t]}]}}"))
	f.Add([]byte("a: &a {partitions: 1}\nb: &b {<<: [*a, *a]}\nconfig: {weir:cluster: {topics: [{<<: [*b, *b]}]}}"))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := parse.File(parsetest.Source("fuzz"), text)
		if err != nil {
			return
		}
		for _, j := range c.Jobs {
			if _, err := catalog.Inventory(c, "/").Machine(j.Machine); err != nil {
				t.Errorf("a config without problems has a job on an unknown machine: %v", err)
			}
		}
		if c.Kafka != nil && len(catalog.Inventory(c, "/").Bootstrap()) != len(c.Kafka.Brokers) {
			t.Error("a config without problems has a broker without an address")
		}
	})
}
