package drive

import (
	"os"
	"slices"
	"testing"

	"github.com/pulumi/pulumi/pkg/v3/secrets/passphrase"
)

func TestNew_GivesCLIThePassphraseThatDecrypts(t *testing.T) {
	salt, _, err := passphrase.NewPassphraseSecretsManager("typed")
	if err != nil {
		t.Fatal(err)
	}
	p := Project{Root: t.TempDir()}
	if err := p.Prepare(); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{p.file(): "name: shop\nruntime: yaml\n", p.StackFile("dev"): "encryptionsalt: " + salt}
	for file, text := range files {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for exported, want := range map[string]Variable{
		"typed":              {Name: passphraseVariable, Value: "typed"},
		"of another project": {Name: passphraseFileVariable, Value: p.PassphraseFile()},
	} {
		p.Environment.passphrase = exported
		s, err := New(p, "dev", nil, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.cli.Variables; !slices.Contains(got, want) {
			t.Errorf("%s: got %v, want %v", exported, got, want)
		}
	}
}
