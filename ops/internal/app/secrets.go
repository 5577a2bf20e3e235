package app

import (
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/remote"
	"weir/provision/workstation/secretref"
)

// secretTimeout limits the decryption of the SSH secrets. Deriving a key from the passphrase takes a second,
// and a cloud KMS takes a little longer.
const secretTimeout = 20 * time.Second

// WithLogins is like WithHostKeys, but first resolves the references among the SSH secrets.
func WithLogins(ctx context.Context, s *drive.Stack, config config.Config) (*drive.Stack, error) {
	if err := s.Resolve(ctx, sshSecrets(config)); err != nil {
		return nil, err
	}
	return WithHostKeys(s, config), nil
}

// WithHostKeys returns a copy of the stack that uses the current SSH settings from the stack file. It resolves no
// reference. For a secret whose current value is unknown, the stack uses the value of the last update.
func WithHostKeys(s *drive.Stack, cfg config.Config) *drive.Stack {
	values := map[string]string{}
	if cfg.Secrets != (config.Secrets{}) {
		values = s.Resolved()
	}
	encrypted := func(key string) bool { _, referenced := values[key]; return !referenced }
	if slices.ContainsFunc(sshSecrets(cfg), encrypted) {
		ctx, cancel := context.WithTimeout(context.Background(), secretTimeout)
		defer cancel()
		decrypted, _ := s.Secrets(ctx) // on failure, the error is reported when a secret is needed
		maps.Copy(values, decrypted)
	}
	for key, value := range values {
		if value != "" {
			cfg.Secrets.Put(key, config.NewSecret(value))
		}
	}
	var all, hosts []remote.Host
	for _, m := range catalog.Inventory(cfg, s.Project.Root).Machines {
		all = append(all, withoutPlaceholders(m.Host))
		if !m.Host.Container {
			hosts = append(hosts, withoutPlaceholders(m.Host))
		}
	}
	return s.With(func(o *drive.Options) { o.Pinned, o.Hosts = hosts, all })
}

// withoutPlaceholders removes the values that a parsed stack file has instead of its secrets.
func withoutPlaceholders(h remote.Host) remote.Host {
	placeholder := config.NewSecret("any").String()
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
func WithSecrets(ctx context.Context, s *drive.Stack, cfg config.Config) (config.Config, error) {
	if cfg.Secrets == (config.Secrets{}) {
		return cfg, nil
	}
	if err := s.Resolve(ctx, sshSecrets(cfg)); err != nil {
		return cfg, err
	}
	decrypted, err := s.Secrets(ctx)
	if err != nil {
		return cfg, err
	}
	values := s.Resolved()
	maps.Copy(values, decrypted)
	for key, value := range values {
		cfg.Secrets.Put(key, config.NewSecret(value))
	}
	return cfg, nil
}

// sshSecrets returns the keys of the secrets that are needed to connect to the machines.
func sshSecrets(cfg config.Config) []string {
	return slices.DeleteFunc(catalog.UsedSecrets(cfg), func(key string) bool {
		return !slices.Contains(config.SecretKeys(), key)
	})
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
