package app

import (
	"context"
	"maps"
	"slices"
	"time"

	"weir/infra/stack"
	"weir/ops/internal/drive"
	"weir/provision/remote"
)

// secretTimeout limits the decryption of the SSH key secret. Deriving a key from the passphrase takes a second,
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
	if _, referenced := values["sshPrivateKey"]; !referenced && config.Secrets.SSHPrivateKey.Set() && config.SSH.PrivateKeyFile == "" {
		ctx, cancel := context.WithTimeout(context.Background(), secretTimeout)
		defer cancel()
		decrypted, _ := s.Secrets(ctx) // on failure, the error is reported when the key is needed
		maps.Copy(values, decrypted)
	}
	for key, value := range values {
		if value != "" {
			config.Secrets.Put(key, stack.NewSecret(value))
		}
	}
	var hosts []remote.Host
	for _, m := range config.Inventory(s.Project.Root).Machines {
		if !m.Host.Container {
			hosts = append(hosts, withoutPlaceholders(m.Host))
		}
	}
	return s.With(func(o *drive.Options) { o.Pinned = hosts })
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
