package drive_test

import (
	"encoding/base64"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"

	"weir/ops/internal/drive"
)

// handwritten is a stack file with typical manual formatting.
const handwritten = `# our cluster

config:
  # what we have
  weir:cluster:
    name:     demo

    machines:
      - &first {name: a,   address: 10.0.0.1}
      - <<: *first
        name: b

    kafka:
      config:
        log.retention.hours: 24
        # log.retention.bytes: 1000

    topics:
      - name: clicks
      # - name: old
      - name: orders
    # the last word
`

// secretLines matches the lines that setting a secret adds to a stack file.
var secretLines = regexp.MustCompile(`(?m)^(encryptionsalt: v1:|  weir:(sudoPassword|password\.shop):|    secure: v1:).*\n`)

// checkOnlySecretsAdded checks that the stack file has the given number of secret lines, and equals want
// without them.
func checkOnlySecretsAdded(t *testing.T, p drive.Project, lines int, want string) {
	t.Helper()
	text, err := os.ReadFile(p.StackFile("demo"))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(secretLines.FindAll(text, -1)); n != lines {
		t.Errorf("%d lines of secrets, want %d, in\n%s", n, lines, text)
	}
	if got := secretLines.ReplaceAllString(string(text), ""); got != want {
		t.Errorf("without the lines of secrets, the file is\n%s\nwant\n%s", got, want)
	}
}

func TestSetSecret_PreservesRestOfFile(t *testing.T) {
	crlf := strings.ReplaceAll(handwritten, "\n", "\r\n")
	for name, c := range map[string]struct{ file, want string }{
		"LF":                     {handwritten, handwritten},
		"CRLF":                   {crlf, crlf},
		"with a byte order mark": {"\uFEFF" + handwritten, "\uFEFF" + handwritten},
		"without config":         {"# ours\n", "# ours\nconfig:\n"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProjectWithoutKeys(t)
			write(t, p.StackFile("demo"), c.file)
			s, _ := newStack(t, p, declare)
			for _, key := range []string{"sudoPassword", "password.shop", "password.shop"} {
				if err := s.SetSecret(t.Context(), key, "x"); err != nil {
					t.Fatal(err)
				}
			}
			checkOnlySecretsAdded(t, p, 5, c.want)
			if secrets, err := s.Secrets(t.Context()); err != nil || len(secrets) != 2 {
				t.Errorf("got %d secrets, %v; want 2", len(secrets), err)
			}
		})
	}
}

func TestFirstRun_OnlyAddsSalt(t *testing.T) {
	p := newProjectWithoutKeys(t)
	write(t, p.StackFile("demo"), handwritten)
	s, _ := newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	checkOnlySecretsAdded(t, p, 1, handwritten)
}

// Two clones each set their first secret, so their stack files get different salts, and a merge keeps only one.
func TestSecrets_ReportsThoseWithDifferentSalt(t *testing.T) {
	p := newProjectWithoutKeys(t)
	if err := p.Prepare(); err != nil {
		t.Fatal(err)
	}
	theirs := clone(t, p)
	s, _ := newStack(t, p, declare)
	colleague, _ := newStack(t, theirs, declare)
	if err := errors.Join(s.SetSecret(t.Context(), "sudoPassword", "a"), colleague.SetSecret(t.Context(), "sshPassword", "b")); err != nil {
		t.Fatal(err)
	}
	if err := s.CheckSecrets(t.Context()); err != nil {
		t.Errorf("sound secrets: %v", err)
	}
	ours, err1 := os.ReadFile(p.StackFile("demo"))
	other, err2 := os.ReadFile(theirs.StackFile("demo"))
	secret := regexp.MustCompile(`  weir:sshPassword:\n.*\n`).FindString(string(other))
	if err1 != nil || err2 != nil || secret == "" {
		t.Fatalf("%v, %v, and a clone's file\n%s", err1, err2, other)
	}
	write(t, p.StackFile("demo"), strings.Replace(string(ours), "config:\n", "config:\n"+secret, 1))
	const want = "cannot decrypt secrets in Pulumi.demo.yaml (sshPassword): they were encrypted with a different encryptionsalt, possibly on another Git branch; set them again with `ops secret set sshPassword --stack demo`"
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if _, err := s.Secrets(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot decrypt secrets in Pulumi.demo.yaml (sshPassword)") {
		t.Errorf("got %v, want the secret's name", err)
	}
	if err := s.SetSecret(t.Context(), "sshPassword", "b"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Plan(t.Context(), nil); err != nil {
		t.Errorf("set again: %v", err)
	}
}

// The state and a secret were encrypted with a passphrase that is no longer available.
func TestResetSecrets_RecoversFromLostPassphrase(t *testing.T) {
	p := newProjectWithoutKeys(t)
	lost := config.NewSymmetricCrypterFromPassphrase("lost", []byte("8 bytes!"))
	encrypt := func(text string) string {
		value, err := lost.EncryptValue(t.Context(), text)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
	salt := "v1:" + base64.StdEncoding.EncodeToString([]byte("8 bytes!")) + ":" + encrypt("pulumi")
	write(t, p.StackFile("demo"), "encryptionsalt: "+salt+"\nconfig:\n  weir:sudoPassword:\n    secure: "+encrypt("x")+"\n  weir:cluster: {name: demo}\n")
	write(t, stateFile(p), `{"version":3,"checkpoint":{"stack":"organization/weir/demo","latest":{"manifest":{"time":"2026-01-01T00:00:00Z"},`+
		`"secrets_providers":{"type":"passphrase","state":{"salt":"`+salt+`"}},"resources":[{"urn":"urn:pulumi:demo::weir::pulumi:pulumi:Stack::weir-demo","type":"pulumi:pulumi:Stack"}]}}}`)
	s, _ := newStack(t, p, declare)
	if _, err := s.Plan(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "ops secret reset") {
		t.Errorf("without a passphrase: got %v, want what to do", err)
	}
	if _, err := os.Stat(p.PassphraseFile()); err == nil {
		t.Error("a new passphrase hides that the old one is missing")
	}
	write(t, p.PassphraseFile(), "another one\n")
	if _, err := s.Up(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "keep .weir/passphrase") {
		t.Errorf("with another passphrase: got %v, want what to do", err)
	}
	names, kept, err := s.ResetSecrets(t.Context())
	if err != nil || !slices.Equal(names, []string{"sudoPassword"}) || len(kept) != 2 {
		t.Errorf("got %v, %v, %v", names, kept, err)
	}
	if _, err := s.Up(t.Context(), nil); err != nil {
		t.Errorf("after that: %v", err)
	}
	if c, err := s.Cluster(t.Context()); err != nil || c.Name != "demo" {
		t.Errorf("Cluster() = %+v, %v", c, err)
	}
	if _, _, err := s.ResetSecrets(t.Context()); err == nil || !strings.Contains(err.Error(), "can still be decrypted") {
		t.Errorf("with the right passphrase: got %v, want that nothing is changed", err)
	}
}
