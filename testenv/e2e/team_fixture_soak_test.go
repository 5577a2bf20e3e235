//go:build soak

package e2e

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
)

// teamFile is the input of testdata/program for the stack named team.
type teamFile struct {
	// Topics holds the settings of each topic, and Users the inputs of each User resource, whose login is an output.
	Topics map[string]map[string]string
	Users  map[string]section
	// LookUp, if set, names a topic that the program reads with Topic.get and the functions.
	LookUp string
}

// teamStack is an application's stack, in a directory that has only a client's credentials.
type teamStack struct {
	guest
	teamFile
	bootstrap, ca string
}

func newTeamStack(t *testing.T, bootstrap string, l adminapi.Login) *teamStack {
	t.Helper()
	binary, err := programBinary()
	if err != nil {
		t.Fatal(err)
	}
	host, err := languageHost()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	bin := filepath.Join(repositoryOf(t), "bin")
	s := &teamStack{bootstrap: bootstrap, ca: l.Authority, guest: guest{dir, []string{
		"env", "PATH=" + filepath.Join(host, ".") + ":" + bin + ":" + os.Getenv("PATH"), "WEIR_SLOW=" + busyHost,
		"PULUMI_BACKEND_URL=file://" + dir, "PULUMI_HOME=" + dir + "/home", "PULUMI_CONFIG_PASSPHRASE=team",
		"PULUMI_SKIP_UPDATE_CHECK=true", "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true",
	}}}
	s.Topics = map[string]map[string]string{}
	s.Users = map[string]section{}
	s.write(t, "Pulumi.yaml", []byte(programProject(binary, bin)))
	s.must(t, 0, "pulumi stack init team")
	s.logInAs(t, l)
	return s
}

func (s *teamStack) write(t *testing.T, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func (s *teamStack) logInAs(t *testing.T, l adminapi.Login) {
	t.Helper()
	s.must(t, 0, "pulumi config set-all "+remote.QuoteAll(
		"--plaintext", "weir:bootstrapServers="+s.bootstrap, "--plaintext", "weir:username="+l.User,
		"--plaintext", "weir:saslMechanism="+l.Mechanism, "--secret", "weir:password="+l.Password,
		"--plaintext", "weir:caCertificate="+l.Authority))
}

// run saves the program, runs a command line, and returns its output.
func (s *teamStack) run(t *testing.T, code int, line string) string {
	t.Helper()
	text, err := json.Marshal(s.teamFile)
	if err != nil {
		t.Fatal(err)
	}
	s.write(t, "team.json", text)
	output := s.must(t, code, line)
	t.Logf("$ %s\n%.3000s", line, output)
	return output
}

// refuses checks that the preview and the update refuse a new resource.
func (s *teamStack) refuses(t *testing.T, user section, reason string) {
	t.Helper()
	s.Users["refused"] = user
	defer delete(s.Users, "refused")
	wantAll(t, s.run(t, pulumiFailed, "pulumi preview"), reason)
	wantAll(t, s.run(t, pulumiFailed, pulumiUp), reason)
}

// login returns the credentials of a User resource.
func (s *teamStack) login(t *testing.T, resource string) adminapi.Login {
	t.Helper()
	l := adminapi.Login{User: s.Users[resource]["name"].(string), Authority: s.ca}
	output := s.must(t, 0, "pulumi stack output --json --show-secrets "+resource)
	if err := json.Unmarshal([]byte(output), &l); err != nil {
		t.Fatal(err)
	}
	return l
}

// writeAs writes a record on a new connection.
func (s *teamStack) writeAs(t *testing.T, l adminapi.Login, topic string) error {
	t.Helper()
	client, err := kafkatest.Connect(t, new(net.Dialer), l, s.bootstrap)
	if err != nil {
		return err
	}
	return client.Write(topic)
}

// accepts reports whether the broker accepts a password.
func (s *teamStack) accepts(t *testing.T, l adminapi.Login) bool {
	t.Helper()
	as := adminapi.Access{Client: "user", Version: loadConfig().Version, Dialer: new(net.Dialer), Answer: opsTimeout}
	err := as.LogIn(t.Context(), s.bootstrap, l)
	if err != nil && !errors.Is(err, adminapi.ErrWrongPassword) {
		t.Fatal(err)
	}
	return err == nil
}
