package app

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/remote"
	"weir/provision/workstation/secretref"
)

// secretTimeout limits the decryption of the SSH secrets. Deriving a key from the passphrase takes a second,
// and a cloud KMS takes a little longer.
const secretTimeout = 20 * time.Second

// WithLogins is like WithHostKeys, but first resolves the references among the SSH secrets.
func WithLogins(ctx context.Context, s *drive.Stack, config stack.Config) (*drive.Stack, error) {
	if err := s.Resolve(ctx, sshSecrets(config)); err != nil {
		return nil, err
	}
	return WithHostKeys(s, config), nil
}

// WithHostKeys returns a copy of the stack that uses the current SSH settings from the stack file. It resolves no
// reference. For a secret whose current value is unknown, the stack uses the value of the last update.
func WithHostKeys(s *drive.Stack, config stack.Config) *drive.Stack {
	values := map[string]string{}
	if config.Secrets != (stack.Secrets{}) {
		values = s.Resolved()
	}
	encrypted := func(key string) bool { _, referenced := values[key]; return !referenced }
	if slices.ContainsFunc(sshSecrets(config), encrypted) {
		ctx, cancel := context.WithTimeout(context.Background(), secretTimeout)
		defer cancel()
		decrypted, _ := s.Secrets(ctx) // on failure, the error is reported when a secret is needed
		maps.Copy(values, decrypted)
	}
	for key, value := range values {
		if value != "" {
			config.Secrets.Put(key, stack.NewSecret(value))
		}
	}
	var all, hosts []remote.Host
	for _, m := range config.Inventory(s.Project.Root).Machines {
		all = append(all, withoutPlaceholders(m.Host))
		if !m.Host.Container {
			hosts = append(hosts, withoutPlaceholders(m.Host))
		}
	}
	return s.With(func(o *drive.Options) { o.Pinned, o.Hosts = hosts, all })
}

// withoutPlaceholders removes the values that a parsed stack file has instead of its secrets.
func withoutPlaceholders(h remote.Host) remote.Host {
	placeholder := stack.NewSecret("any").String()
	for _, secret := range []*string{&h.PrivateKey, &h.Passphrase, &h.Password, &h.SudoPassword} {
		if *secret == placeholder {
			*secret = ""
		}
	}
	if h.Jump != nil {
		h.Jump = new(withoutPlaceholders(*h.Jump))
	}
	return h
}

// WithSecrets returns the config with its SSH secrets decrypted or resolved. The result must not be logged.
func WithSecrets(ctx context.Context, s *drive.Stack, config stack.Config) (stack.Config, error) {
	if config.Secrets == (stack.Secrets{}) {
		return config, nil
	}
	if err := s.Resolve(ctx, sshSecrets(config)); err != nil {
		return config, err
	}
	decrypted, err := s.Secrets(ctx)
	if err != nil {
		return config, err
	}
	values := s.Resolved()
	maps.Copy(values, decrypted)
	for key, value := range values {
		config.Secrets.Put(key, stack.NewSecret(value))
	}
	return config, nil
}

// sshSecrets returns the keys of the secrets that are needed to connect to the machines.
func sshSecrets(config stack.Config) []string {
	return slices.DeleteFunc(config.UsedSecrets(), func(key string) bool { return !slices.Contains(stack.SecretKeys(), key) })
}

// ReadSecret prompts for a value without echoing it. Without a terminal, it reads standard input.
func (a *App) ReadSecret(prompt string) (value string, err error) {
	if a.Console.Interactive {
		value, err = a.Console.PromptHidden(prompt)
	} else {
		var text []byte
		text, err = io.ReadAll(io.LimitReader(a.Console.In, secretref.MaxBytes+1))
		value = string(text)
	}
	if err != nil {
		return "", err
	}
	if value, err = secretref.Text([]byte(value)); err != nil {
		return "", exit.Usage(err)
	}
	return value, nil
}
