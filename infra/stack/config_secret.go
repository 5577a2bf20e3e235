package stack

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"weir/provision/problem"
)

// redacted is shown in place of a secret.
const redacted = "[secret]"

// Secret is a text that no format, no encoder and no log shows.
// Only Reveal gives it away.
type Secret struct{ text string }

// NewSecret keeps a text secret.
func NewSecret(text string) Secret { return Secret{text} }

// Reveal returns the text.
func (s Secret) Reveal() string { return s.text }

// Set says whether there is anything to reveal.
func (s Secret) Set() bool { return s.text != "" }

// String returns "[secret]", or "" where nothing is set.
func (s Secret) String() string {
	if s.text == "" {
		return ""
	}
	return redacted
}

// Format covers every verb: without it %x and %#v would show the field.
func (s Secret) Format(f fmt.State, _ rune) { fmt.Fprint(f, s.String()) }

// MarshalText covers JSON and YAML.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Secrets are the stack's secret config keys, each set by
// `pulumi config set --secret weir:<key>`.
type Secrets struct {
	// SSHPrivateKey (weir:sshPrivateKey) is a key in PEM form.
	SSHPrivateKey Secret
	// SSHPassphrase (weir:sshPassphrase) opens an encrypted private key.
	SSHPassphrase Secret
	// SSHPassword (weir:sshPassword) is for machines that take no keys.
	SSHPassword Secret
	// SudoPassword (weir:sudoPassword) is given to sudo where it asks.
	SudoPassword Secret
}

// The keys of a stack's config, without their namespace.
const (
	keyCluster       = "cluster"
	keySSHPrivateKey = "sshPrivateKey"
	keySSHPassphrase = "sshPassphrase"
	keySSHPassword   = "sshPassword"
	keySudoPassword  = "sudoPassword"
)

// keyPassword begins the keys of users' passwords, password.shop, and keyKafka those of Kafka's settings,
// kafka.ssl.keystore.password.
const (
	keyPassword = "password."
	keyKafka    = "kafka."
)

// PasswordOf returns the user whose password a secret key is for; "" if it is for something else.
func PasswordOf(key string) string { return afterPrefix(keyPassword, key) }

// SettingOf returns the setting of Kafka whose value a secret key is for; "" if it is for something else.
func SettingOf(key string) string { return afterPrefix(keyKafka, key) }

func afterPrefix(prefix, key string) string {
	name, _ := strings.CutPrefix(key, prefix)
	if name == key {
		return ""
	}
	return name
}

// SecretKeys returns the secret config keys, without their namespace, in order.
func SecretKeys() []string {
	return []string{keySSHPassphrase, keySSHPassword, keySSHPrivateKey, keySudoPassword}
}

// Put sets the secret of that key; it says whether there is one of that name.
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
	// saltLine matches the salt of a stack file's secrets. Pulumi adds it at the end.
	saltLine = regexp.MustCompile(`(?m)^encryptionsalt:[^\r\n]*v1:[^\r\n]*(?:\r?\n|$)`)
	// secretLines are a secret as Pulumi adds it at the end of config.
	secretLines = regexp.MustCompile(`(?m)^ +weir:[\w.-]+:\r?\n +secure: [^\r\n]+(?:\r?\n|$)`)
	// configLine may follow on a byte order mark.
	configLine  = regexp.MustCompile(`(?m)^\x{FEFF}?(config:[ \t]*(?:#[^\r\n]*)?(\r?\n))`)
	clusterLine = regexp.MustCompile(`(?m)^ +(?:weir:)?cluster:`)
	// indentedLine may follow on empty lines and comments.
	indentedLine = regexp.MustCompile(`^(?:[ \t]*(?:#[^\n]*)?\r?\n)*([ \t]+)[^ \t\r\n#]`)
)

// ClusterLast returns a Pulumi.<stack>.yaml with the lines that Pulumi adds at its end, secrets and
// encryptionsalt, above the cluster: what people add at the end then belongs to the cluster. Pulumi
// leaves them there. A file in another form is returned as it is.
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

// belowSalt finds what was added to a file that ended with its encryptionsalt: YAML takes it for a
// part of that.
func belowSalt(file []byte) (problems problem.List) {
	salt := saltLine.FindIndex(file)
	if salt == nil {
		return nil
	}
	if added := indentedLine.FindIndex(file[salt[1]:]); added != nil {
		message := "this line stands below encryptionsalt, which is no part of config: move the line encryptionsalt to the top of the file"
		if !configLine.Match(file) {
			message = "this line stands below encryptionsalt, as the line config: is missing above it"
		}
		problems = append(problems, problem.Problem{
			Path: "encryptionsalt", Line: 1 + bytes.Count(file[:salt[1]+added[1]], []byte("\n")),
			Message: message,
		})
	}
	return problems
}
