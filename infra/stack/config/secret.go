package config

import (
	"fmt"
	"strings"
)

// Redacted is printed instead of a secret's value.
const Redacted = "[secret]"

// Secret is a string that is redacted when it is formatted, encoded or logged. Use Reveal to get its value.
type Secret struct{ text string }

// NewSecret returns a Secret that holds text.
func NewSecret(text string) Secret { return Secret{text} }

// Reveal returns the secret's value.
func (s Secret) Reveal() string { return s.text }

// Set reports whether the secret is non-empty.
func (s Secret) Set() bool { return s.text != "" }

// String returns "[secret]", or "" if the secret is empty.
func (s Secret) String() string {
	if s.text == "" {
		return ""
	}
	return Redacted
}

// Format redacts the secret for every verb. Without it, %x and %#v would print the value.
func (s Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, s.String()) }

// MarshalText redacts the secret in JSON and YAML.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Secrets holds the stack's secret config values. Each is set with `pulumi config set --secret weir:<key>`.
type Secrets struct {
	// SSHPrivateKey (weir:sshPrivateKey) is a PEM-encoded SSH private key.
	SSHPrivateKey Secret
	// SSHPassphrase (weir:sshPassphrase) is the passphrase of an encrypted private key.
	SSHPassphrase Secret
	// SSHPassword (weir:sshPassword) is the SSH password for machines that do not accept keys.
	SSHPassword Secret
	// SudoPassword (weir:sudoPassword) is the password for sudo, if it prompts for one.
	SudoPassword Secret
}

// The stack's config keys, without their namespace.
const (
	KeyCluster       = "cluster"
	keySSHPrivateKey = "sshPrivateKey"
	keySSHPassphrase = "sshPassphrase"
	keySSHPassword   = "sshPassword"
	keySudoPassword  = "sudoPassword"
)

// Key prefixes for user passwords, such as password.shop, and for secret Kafka settings, such as
// kafka.ssl.keystore.password.
const (
	KeyPassword = "password."
	KeyKafka    = "kafka."
)

// PasswordOf returns the username in a password.NAME key, or "" for any other key.
func PasswordOf(key string) string { return afterPrefix(KeyPassword, key) }

// SettingOf returns the Kafka setting in a kafka.SETTING key, or "" for any other key.
func SettingOf(key string) string { return afterPrefix(KeyKafka, key) }

func afterPrefix(prefix, key string) string {
	name, _ := strings.CutPrefix(key, prefix)
	if name == key {
		return ""
	}
	return name
}

// SecretKeys returns the sorted secret config keys, without their namespace.
func SecretKeys() []string {
	return []string{keySSHPassphrase, keySSHPassword, keySSHPrivateKey, keySudoPassword}
}

// Put sets the secret with the given key and reports whether the key is known.
func (s *Secrets) Put(key string, value Secret) bool {
	switch key {
	case keySSHPrivateKey:
		s.SSHPrivateKey = value
	case keySSHPassphrase:
		s.SSHPassphrase = value
	case keySSHPassword:
		s.SSHPassword = value
	case keySudoPassword:
		s.SudoPassword = value
	default:
		return false
	}
	return true
}

// CoreSecrets returns the keys of the secrets for SSH, Kafka and the users. A user's password is listed even if it is not set.
func (c Config) CoreSecrets() (keys []string) {
	if c.ContainerCount() < len(c.Machines) { // containers have generated keys
		for key, used := range map[string]bool{
			keySSHPrivateKey: c.Secrets.SSHPrivateKey.Set() && c.SSH.PrivateKeyFile == "",
			keySSHPassphrase: c.Secrets.SSHPassphrase.Set(),
			keySSHPassword:   c.Secrets.SSHPassword.Set(),
			keySudoPassword:  c.Secrets.SudoPassword.Set(),
		} {
			if used {
				keys = append(keys, key)
			}
		}
	}
	if c.Kafka != nil {
		for _, name := range c.Kafka.Secrets {
			keys = append(keys, KeyKafka+name)
		}
	}
	for name := range c.Users {
		keys = append(keys, KeyPassword+name)
	}
	return keys
}
