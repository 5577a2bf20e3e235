package stack

import (
	"weir/infra/internal/catalog"
	"weir/infra/internal/config"
)

// Secret is a string that is redacted when it is formatted, encoded or logged. Use Reveal to get its value.
type Secret = config.Secret

// Secrets holds the stack's secret config values. Each is set with `pulumi config set --secret weir:<key>`.
type Secrets = config.Secrets

// NewSecret returns a Secret that holds text.
func NewSecret(text string) Secret { return config.NewSecret(text) }

// SecretKeys returns the sorted secret config keys, without their namespace.
func SecretKeys() []string { return config.SecretKeys() }

// PasswordOf returns the username in a password.NAME key, or "" for any other key.
func PasswordOf(key string) string { return config.PasswordOf(key) }

// SettingOf returns the Kafka setting in a kafka.SETTING key, or "" for any other key.
func SettingOf(key string) string { return config.SettingOf(key) }

// UsedSecrets returns the sorted keys of the secrets that an update reads, without their namespace. A user's password is
// listed even if it is not set.
func (c Config) UsedSecrets() []string { return catalog.UsedSecrets(config.Config(c)) }

// ComponentSecretPrefixes returns the key prefixes of the optional components' secrets, such as "connect.".
func ComponentSecretPrefixes() []string { return catalog.SecretPrefixes() }

// IsComponentSecret reports whether a key consists of one of the [ComponentSecretPrefixes] and a name.
func IsComponentSecret(key string) bool { return catalog.IsComponentSecret(key) }
