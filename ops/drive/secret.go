package drive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi/pkg/v3/secrets/passphrase"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/workspace"
	"gopkg.in/yaml.v3"

	"weir/infra/stack"
	"weir/ops/drive/engine"
	"weir/ops/drive/newfile"
	"weir/ops/drive/state"
)

// SetSecret encrypts a value into the stack's config, under a key without its
// namespace. The stack is made where it is missing: its salt belongs to both.
func (s *Stack) SetSecret(ctx context.Context, key, value string) error {
	salt, release, err := s.open(ctx, true)
	if err != nil {
		return err
	}
	defer release()
	saved, err := s.copyWithSecret(ctx, salt, key, value)
	if err != nil {
		return fmt.Errorf("set %s of stack %s: %s", key, s.Name, cause(err.Error()))
	}
	return s.edit(func(text []byte) []byte { return stack.WithSecret(text, saved, key) })
}

// copyWithSecret returns the stack file as Pulumi saves it with a secret. Pulumi writes a copy, as it keeps
// neither empty lines nor the place of comments.
func (s *Stack) copyWithSecret(ctx context.Context, salt, key, value string) ([]byte, error) {
	text, err := os.ReadFile(s.Project.StackFile(s.Name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	dir, err := os.MkdirTemp(filepath.Join(s.Project.Root, workDir), "secret-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "copy.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, err
	}
	if s.Project.usesExternalSecrets(s.Name) || salt == "" {
		_, err = s.cli.OutputWithStdin(ctx, value, "config", "set", "--secret", "--stack", s.Name, "--config-file", file, namespace+":"+key)
	} else {
		err = s.encryptInto(ctx, file, salt, key, value)
	}
	if err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}

// sealInto encrypts a value into a stack file.
func (s *Stack) encryptInto(ctx context.Context, file, salt, key, value string) error {
	k, err := s.Project.keys().Of(salt)
	if err != nil {
		return err
	}
	text, err := k.Encrypter().EncryptValue(ctx, value)
	if err != nil {
		return err
	}
	saved, err := workspace.LoadProjectStack(nil, &workspace.Project{Name: namespace}, file)
	if err != nil {
		return err
	}
	saved.EncryptionSalt, saved.Config[config.MustMakeKey(namespace, key)] = salt, config.NewSecureValue(text)
	return saved.Save(file)
}

// Secrets returns the encrypted values of the stack's config, in the clear, by their
// keys without the namespace. It takes a second, for the key.
func (s *Stack) Secrets(ctx context.Context) (map[string]string, error) {
	if err := s.checkKeys(); err != nil {
		return nil, err
	}
	if s.Project.usesExternalSecrets(s.Name) {
		return s.secretsByCLI(ctx)
	}
	file, err := workspace.LoadProjectStack(nil, &workspace.Project{Name: namespace}, s.Project.StackFile(s.Name))
	if err != nil || !file.Config.HasSecureValue() {
		return nil, err
	}
	key, err := s.Project.keys().Of(file.EncryptionSalt)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the config of stack %s holds secrets, and %s, which opens them, is missing: copy it from the computer on which they were set", s.Name, s.Project.PassphraseFile())
	}
	if err != nil {
		return nil, errors.New(cause(err.Error()))
	}
	secrets, decryptErr := map[string]string{}, &DecryptError{Stack: s.Name}
	for name, value := range file.Config {
		if !value.Secure() {
			continue
		}
		short := strings.TrimPrefix(name.String(), namespace+":")
		if secrets[short], err = value.Value(key.Decrypter()); err != nil {
			decryptErr.Keys = append(decryptErr.Keys, short)
		}
	}
	if len(decryptErr.Keys) > 0 {
		slices.Sort(decryptErr.Keys)
		return nil, decryptErr
	}
	return secrets, nil
}

// secretsByCLI is Secrets where another key than the passphrase opens them.
func (s *Stack) secretsByCLI(ctx context.Context) (map[string]string, error) {
	if !s.Exists() {
		return nil, fmt.Errorf("stack %s: %w, and its config holds secrets; create it: pulumi stack init %s", s.Name, ErrNoStack, s.Name)
	}
	out, err := s.cli.Output(ctx, "config", "--json", "--show-secrets", "--stack", s.Name)
	if err != nil {
		return nil, err
	}
	var values map[string]struct {
		Value  string
		Secret bool
	}
	if err := json.Unmarshal([]byte(out), &values); err != nil {
		return nil, fmt.Errorf("read the config of stack %s: %w", s.Name, err)
	}
	secrets := map[string]string{}
	for key, v := range values {
		if v.Secret {
			secrets[strings.TrimPrefix(key, namespace+":")] = v.Value
		}
	}
	return secrets, nil
}

// SealedError names secrets that the salt of their stack file does not decrypt.
type DecryptError struct {
	Stack string
	Keys  []string
}

func (e *DecryptError) Error() string {
	return fmt.Sprintf("Pulumi.%s.yaml has secrets that cannot be decrypted: %s. They were encrypted under another encryptionsalt, as when two branches were merged", e.Stack, strings.Join(e.Keys, ", "))
}

// Fix returns the commands that set the secrets again.
func (e *DecryptError) Fix() string {
	return "set each again: bin/ops secret set " + strings.Join(e.Keys, " --stack "+e.Stack+"; bin/ops secret set ") + " --stack " + e.Stack
}

// CheckSecrets returns a SealedError if a secret of the stack file cannot be decrypted. What else is wrong with the
// file or the passphrase is the engine's to report.
func (s *Stack) CheckSecrets(ctx context.Context) error {
	var decryptErr *DecryptError
	if s.Project.usesExternalSecrets(s.Name) {
		return nil
	}
	if _, err := s.Secrets(ctx); errors.As(err, &decryptErr) {
		return decryptErr
	}
	return nil
}

// ResetSecrets removes secrets that can no longer be decrypted from the stack file, with the salt of their key, and renames a
// state that needs the same passphrase. It returns the secrets' names, and the copies that it kept.
func (s *Stack) ResetSecrets(ctx context.Context) (names, kept []string, err error) {
	file := s.Project.StackFile(s.Name)
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	without, names, left := stack.WithoutSecrets(text)
	if len(left) > 0 {
		return nil, nil, fmt.Errorf("take these secrets out of %s yourself, with the line encryptionsalt: %s", file, strings.Join(left, ", "))
	}
	if _, err := s.Secrets(ctx); err == nil && s.CheckPassphrase() == nil {
		return nil, nil, fmt.Errorf("the secrets of stack %s can be read: nothing was changed", s.Name)
	}
	suffix := time.Now().UTC().Format(".20060102T150405.sealed") // an earlier copy stays
	if !s.decrypts(s.stateSalt()) {
		if s.Place.OnlyCLI() {
			return nil, nil, fmt.Errorf("the state of stack %s at %s cannot be read without the passphrase\n"+
				"hint: copy .weir/passphrase from a colleague or a backup; if it is lost, save the state with pulumi stack export, "+
				"remove it with pulumi stack rm --force --preserve-config, and run this command again", s.Name, s.Project.BackendURL(s.Name))
		}
		saved := s.Place.StateFile()
		if err := os.Rename(saved, saved+suffix); err != nil {
			return nil, nil, err
		}
		kept = append(kept, saved+suffix)
	}
	if !bytes.Equal(without, text) {
		if err := newfile.Write(file+suffix, text, 0o600); err != nil {
			return nil, nil, err
		}
		kept = append(kept, file+suffix)
	}
	return names, kept, s.edit(func([]byte) []byte { return without })
}

// Salt returns the salt for the secrets of a new stack file, which Pulumi would add at its first run. A
// colleague's clone that has the salt and no passphrase is refused; without the salt, it would look like a new
// cluster. There is none where only Pulumi reads the state, which may have one.
func (p Project) Salt(ctx context.Context, stack string) (string, error) {
	if p.placeAt(p.BackendURL(stack), stack, nil).OnlyCLI() {
		return "", nil
	}
	return p.salt(ctx, stack)
}

// salt returns the salt of a stack's secrets: that of its state, or a new one. With another than the state's, the
// engine would derive two keys at each start, and a key takes a second. There is none where others keep the keys.
func (p Project) salt(ctx context.Context, stack string) (string, error) {
	known, err := state.Read(p.StateFile(stack))
	secrets := known.Secrets
	switch {
	case secrets.Type == passphrase.Type:
		return secrets.State.Salt, nil
	case secrets.Type != "", strings.HasPrefix(p.BackendURL(stack), "http"), err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", nil // a state that cannot be read is the engine's to report
	}
	if err := p.Prepare(); err != nil {
		return "", err
	}
	if err := os.MkdirAll(string(p.Runs(stack)), 0o700); err != nil { // the stack belongs to this computer
		return "", err
	}
	return p.keys().New()
}

// keepSalt returns the salt for new secrets. It writes it into a stack file that has none: Pulumi would write the
// whole file anew.
func (s *Stack) ensureSalt(ctx context.Context, readOnly bool) (string, error) {
	file, err := s.Project.encryption(s.Name)
	if file.EncryptionSalt != "" || file.SecretsProvider != "" || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return file.EncryptionSalt, nil // a file that cannot be read is the engine's to report
	}
	salt, err := s.Project.salt(ctx, s.Name)
	if err != nil || salt == "" || readOnly || errors.Is(err, fs.ErrNotExist) {
		return salt, err
	}
	return salt, s.edit(func(text []byte) []byte { return stack.WithSalt(text, salt) })
}

// sealing says how a stack file's secrets are encrypted.
type encryptionSettings struct{ EncryptionSalt, SecretsProvider string }

func (p Project) encryption(stack string) (file encryptionSettings, err error) {
	text, err := os.ReadFile(p.StackFile(stack))
	if err != nil {
		return file, err
	}
	return file, yaml.Unmarshal(text, &file)
}

// sealed says that another key than the passphrase opens the stack's secrets, such as one of AWS KMS.
func (p Project) usesExternalSecrets(stack string) bool {
	file, _ := p.encryption(stack) // what cannot be read is the engine's to report
	kept := p.State(stack).Secrets.Type
	return file.SecretsProvider != "" && file.SecretsProvider != passphrase.Type || kept != "" && kept != passphrase.Type
}

// keys opens the stacks' secrets.
func (p Project) keys() engine.Keys { return engine.Keys{File: p.PassphraseFile()} }
