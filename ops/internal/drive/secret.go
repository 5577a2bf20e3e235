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
	"go.yaml.in/yaml/v3"

	"weir/infra/stack/stackfile"
	"weir/ops/internal/drive/engine"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/drive/state"
	"weir/provision/message/hint"
)

// SetSecret encrypts a value and stores it in the stack's config. key must not include the namespace. The stack
// is created if it does not exist, because its state and its config share a salt. It returns a ReferenceError
// instead of replacing a reference.
func (s *Stack) SetSecret(ctx context.Context, key, value string) error {
	if _, referenced := s.references()[key]; referenced {
		return &ReferenceError{key}
	}
	salt, release, err := s.open(ctx, true)
	if err != nil {
		return err
	}
	defer release()
	text, err := s.Project.ReadStackFile(s.Name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	saved, err := s.copyWithSecret(ctx, text, salt, key, value)
	if err != nil {
		return fmt.Errorf("set secret %s in stack %s: %s", key, s.Name, cause(err.Error()))
	}
	return s.edit(func(text []byte) []byte { return stackfile.WithSecret(text, saved, key) })
}

// copyWithSecret returns a stack file as Pulumi would save it after setting the secret. Pulumi works on a
// copy, because it drops blank lines and moves comments.
func (s *Stack) copyWithSecret(ctx context.Context, text []byte, salt, key, value string) ([]byte, error) {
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

// encryptInto encrypts a value and stores it in a stack file.
func (s *Stack) encryptInto(ctx context.Context, file, salt, key, value string) error {
	k, err := s.keys().ManagerFor(salt)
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

// Secrets returns the decrypted secrets in the stack's config, keyed without their namespace. Deriving the key
// takes about a second.
func (s *Stack) Secrets(ctx context.Context) (map[string]string, error) {
	if err := s.checkKeys(); err != nil {
		return nil, err
	}
	if s.Project.usesExternalSecrets(s.Name) {
		return s.secretsByCLI(ctx)
	}
	file, err := s.load()
	if err != nil || !file.Config.HasSecureValue() {
		return nil, err
	}
	key, err := s.keys().ManagerFor(file.EncryptionSalt)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot decrypt the secrets of stack %s: %s does not exist; set PULUMI_CONFIG_PASSPHRASE, or copy it from the host where the secrets were set", s.Name, s.Project.PassphraseFile())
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

// secretsByCLI implements Secrets for stacks that use an external secrets provider.
func (s *Stack) secretsByCLI(ctx context.Context) (map[string]string, error) {
	if !s.Exists() {
		return nil, fmt.Errorf("cannot decrypt secrets because stack %s %w; create it with pulumi stack init %s", s.Name, ErrNoStack, s.Name)
	}
	out, err := s.cli.Output(ctx, "config", "--json", "--show-secrets", "--stack", s.Name, "--config-file", s.Project.StackFile(s.Name))
	if err != nil {
		return nil, err
	}
	var values map[string]struct {
		Value  string
		Secret bool
	}
	if err := json.Unmarshal([]byte(out), &values); err != nil {
		return nil, fmt.Errorf("read the configuration of stack %s: %w", s.Name, err)
	}
	secrets := map[string]string{}
	for key, v := range values {
		if v.Secret {
			secrets[strings.TrimPrefix(key, namespace+":")] = v.Value
		}
	}
	return secrets, nil
}

// StateSecrets returns the secret strings of all resources in the state, in no particular order. They include generated
// passwords and keys, and the secrets that a Pulumi program passes to its resources.
func (s *Stack) StateSecrets(ctx context.Context) (_ []string, err error) {
	var export []byte
	if s.Project.usesExternalSecrets(s.Name) {
		var out string
		out, err = s.cli.Output(ctx, "stack", "export", "--show-secrets", "--stack", s.Name)
		export = []byte(out)
	} else {
		export, err = s.engine("").Export(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("decrypt the state of stack %s: %s", s.Name, cause(err.Error()))
	}
	return state.Secrets(export)
}

// DecryptError lists the secrets that cannot be decrypted with their stack file's salt.
type DecryptError struct {
	Stack string
	Keys  []string
}

func (e *DecryptError) Error() string {
	return fmt.Sprintf("cannot decrypt secrets in Pulumi.%s.yaml (%s): they were encrypted with a different encryptionsalt, possibly on another Git branch", e.Stack, strings.Join(e.Keys, ", "))
}

// Fix returns a hint with the commands that set the secrets again.
func (e *DecryptError) Fix() string {
	return "set them again with `ops secret set " + strings.Join(e.Keys, " --stack "+e.Stack+"`, `ops secret set ") + " --stack " + e.Stack + "`"
}

// CheckSecrets returns a DecryptError if a secret in the stack file cannot be decrypted. Other problems with
// the file or the passphrase are left for the engine to report.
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

// ResetSecrets removes the secrets and the salt from a stack file that can no longer be decrypted, and moves
// the state aside if it needs the same lost passphrase. It returns the names of the removed secrets and the
// paths of the backups.
func (s *Stack) ResetSecrets(ctx context.Context) (names, kept []string, err error) {
	file := s.Project.StackFile(s.Name)
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, err
	}
	without, names, left := stackfile.WithoutSecrets(text)
	if len(left) > 0 {
		return nil, nil, hint.Wrap(fmt.Errorf("cannot remove these secrets from %s automatically: %s", file, strings.Join(left, ", ")),
			"delete them and the encryptionsalt line manually")
	}
	if _, err := s.Secrets(ctx); err == nil && s.CheckPassphrase() == nil {
		return nil, nil, fmt.Errorf("no changes were made: the secrets of stack %s can still be decrypted", s.Name)
	}
	suffix := time.Now().UTC().Format(".20060102T150405.sealed") // timestamped, so that earlier backups are kept
	if !s.decrypts(s.stateSalt()) {
		if s.Store.OnlyCLI() {
			return nil, nil, hint.Wrap(fmt.Errorf("the state of stack %s in %s cannot be read without the passphrase", s.Name, s.Project.BackendURL(s.Name)),
				"copy .weir/passphrase from a teammate or a backup; if it is lost, save the state with pulumi stack "+
					"export, remove it with pulumi stack rm --force --preserve-config, and run this command again")
		}
		saved := s.Store.StateFile()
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

// Salt returns the encryption salt for a new stack file, which Pulumi would otherwise add on its first run.
// With the salt, a teammate's clone that has no passphrase is rejected instead of being mistaken for a new
// cluster. It returns "" for a remote backend, whose state may already have a salt.
func (p Project) Salt(ctx context.Context, stack string) (string, error) {
	if p.storeAt(p.BackendURL(stack), stack, nil).OnlyCLI() {
		return "", nil
	}
	return p.salt(ctx, stack, p.keys())
}

// salt returns the salt in the stack's state, or generates a new one. If the stack file and the state had
// different salts, the engine would derive two keys at every start, at a second each. It returns "" if an
// external secrets provider is used.
func (p Project) salt(ctx context.Context, stack string, keys engine.Keys) (string, error) {
	known, err := state.Read(p.StateFile(stack))
	secrets := known.Secrets
	switch {
	case secrets.Type == passphrase.Type:
		return secrets.State.Salt, nil
	case secrets.Type != "", strings.HasPrefix(p.BackendURL(stack), "http"), err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", nil // the engine reports an unreadable state
	}
	if err := p.Prepare(); err != nil {
		return "", err
	}
	if err := os.MkdirAll(string(p.Runs(stack)), 0o700); err != nil { // marks the stack as created on this host
		return "", err
	}
	return keys.New()
}

// ensureSalt returns the salt for new secrets, and adds it to the stack file if it is missing. Leaving that to
// Pulumi would reformat the whole file.
func (s *Stack) ensureSalt(ctx context.Context, readOnly bool) (string, error) {
	file, err := s.Project.encryption(s.Name)
	if file.EncryptionSalt != "" || file.SecretsProvider != "" || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return file.EncryptionSalt, nil // the engine reports an unreadable stack file
	}
	salt, err := s.Project.salt(ctx, s.Name, s.keys())
	if err != nil || salt == "" || readOnly || errors.Is(err, fs.ErrNotExist) {
		return salt, err
	}
	return salt, s.edit(func(text []byte) []byte { return stackfile.WithSalt(text, salt) })
}

// encryptionSettings describes how a stack file's secrets are encrypted.
type encryptionSettings struct{ EncryptionSalt, SecretsProvider string }

func (p Project) encryption(stack string) (file encryptionSettings, err error) {
	text, err := p.ReadStackFile(stack)
	if err != nil {
		return file, err
	}
	return file, yaml.Unmarshal(text, &file)
}

// usesExternalSecrets reports whether the stack uses a secrets provider other than the passphrase, such as AWS
// KMS.
func (p Project) usesExternalSecrets(stack string) bool {
	file, _ := p.encryption(stack) // the engine reports an unreadable stack file
	kept := p.State(stack).Secrets.Type
	return file.SecretsProvider != "" && file.SecretsProvider != passphrase.Type || kept != "" && kept != passphrase.Type
}

// keys returns the key source for the project's secrets.
func (p Project) keys() engine.Keys { return engine.Keys{File: p.PassphraseFile()} }

// keys is like [Project.keys], but reuses the key of a salt that was generated through this handle.
func (s *Stack) keys() engine.Keys {
	return engine.Keys{File: s.Project.PassphraseFile(), Fallback: s.Project.Environment.Passphrase, Generated: s.generatedKeys}
}
