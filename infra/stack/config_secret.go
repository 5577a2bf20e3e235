package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"weir/provision/problem"
)

// redacted is printed instead of a secret's value.
const redacted = "[secret]"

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
	return redacted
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
	keyCluster       = "cluster"
	keySSHPrivateKey = "sshPrivateKey"
	keySSHPassphrase = "sshPassphrase"
	keySSHPassword   = "sshPassword"
	keySudoPassword  = "sudoPassword"
)

// Key prefixes for user passwords, such as password.shop, and for secret Kafka settings, such as
// kafka.ssl.keystore.password.
const (
	keyPassword = "password."
	keyKafka    = "kafka."
)

// PasswordOf returns the username in a password.NAME key, or "" for any other key.
func PasswordOf(key string) string { return afterPrefix(keyPassword, key) }

// SettingOf returns the Kafka setting in a kafka.SETTING key, or "" for any other key.
func SettingOf(key string) string { return afterPrefix(keyKafka, key) }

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

var (
	// saltLine matches the encryptionsalt line, which Pulumi appends to the file.
	saltLine = regexp.MustCompile(`(?m)^encryptionsalt:[^\r\n]*v1:[^\r\n]*(?:\r?\n|$)`)
	// secretLines matches a secret in the form in which Pulumi appends it to the config section.
	secretLines = regexp.MustCompile(`(?m)^ +weir:[\w.-]+:\r?\n +secure: [^\r\n]+(?:\r?\n|$)`)
	// configLine matches the line that opens the config section, which may be preceded by a byte order mark.
	configLine  = regexp.MustCompile(`(?m)^\x{FEFF}?(config:[ \t]*(?:#[^\r\n]*)?(\r?\n))`)
	clusterLine = regexp.MustCompile(`(?m)^ +(?:weir:)?cluster:`)
	// indentedLine matches an indented line after any number of blank lines and comments.
	indentedLine = regexp.MustCompile(`^(?:[ \t]*(?:#[^\n]*)?\r?\n)*([ \t]+)[^ \t\r\n#]`)
)

// ClusterLast moves the secrets and encryptionsalt, which Pulumi appends to a Pulumi.<stack>.yaml, above
// weir:cluster. Lines that users append to the file then belong to the cluster. Pulumi preserves this order. A
// file with an unexpected layout is returned unchanged.
func ClusterLast(file []byte) []byte {
	config, cluster := configLine.FindSubmatchIndex(file), clusterLine.FindIndex(file)
	if config == nil || cluster == nil || cluster[0] < config[1] || belowSalt(file) != nil {
		return file
	}
	end, rest := file[config[4]:config[5]], file[cluster[0]:]
	take := func(lines *regexp.Regexp) (taken []byte) {
		for _, found := range lines.FindAll(rest, -1) {
			taken = append(append(taken, bytes.TrimRight(found, "\r\n")...), end...)
		}
		rest = lines.ReplaceAll(rest, nil)
		return taken
	}
	salt, secrets := take(saltLine), take(secretLines)
	return bytes.Join([][]byte{file[:config[2]], salt, file[config[2]:config[1]], secrets, file[config[1]:cluster[0]], rest}, nil)
}

// belowSalt reports indented lines that were appended after encryptionsalt, which YAML would treat as part of
// its value.
func belowSalt(file []byte) (problems problem.List) {
	salt := saltLine.FindIndex(file)
	if salt == nil {
		return nil
	}
	if added := indentedLine.FindIndex(file[salt[1]:]); added != nil {
		message := "this line is indented under encryptionsalt instead of config; move the encryptionsalt line to the top of the file"
		if !configLine.Match(file) {
			message = `this line is indented under encryptionsalt; add the missing "config:" line above it`
		}
		problems = append(problems, problem.Problem{
			Path: "encryptionsalt", Line: 1 + bytes.Count(file[:salt[1]+added[1]], []byte("\n")),
			Message: message,
		})
	}
	return problems
}
