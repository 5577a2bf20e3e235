package stackfile

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/provision/problem"
)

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
	if config == nil || cluster == nil || cluster[0] < config[1] || BelowSalt(file) != nil {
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

// BelowSalt reports indented lines that were appended after encryptionsalt, which YAML would treat as part of
// its value.
func BelowSalt(file []byte) (problems problem.List) {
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

// encryptedConfig holds the encrypted secrets of a Pulumi.<stack>.yaml and their salt.
type encryptedConfig struct {
	Salt   string `yaml:"encryptionsalt"`
	Config map[string]yaml.Node
}

// readEncryptedConfig parses the file. It returns the zero value if the file is invalid.
func readEncryptedConfig(file []byte) (s encryptedConfig) {
	if yaml.Unmarshal(file, &s) != nil {
		return encryptedConfig{}
	}
	return s
}

// secret returns the ciphertext for key, or "".
func (s encryptedConfig) secret(key string) string {
	node, found := s.Config[config.Namespace+key]
	if !found {
		node = s.Config[key]
	}
	var value struct{ Secure string }
	_ = node.Decode(&value) // leaves Secure empty if the value is not a secret
	return value.Secure
}

// WithSalt returns a copy of a Pulumi.<stack>.yaml with encryptionsalt added above config. Unlike Pulumi, which
// rewrites the whole file, it preserves the formatting. A file in flow style is returned unchanged.
func WithSalt(file []byte, salt string) []byte {
	at := len(file)
	if config := configLine.FindSubmatchIndex(file); config != nil {
		at = config[2]
	}
	if with := withLines(file, at, "encryptionsalt: "+salt); readEncryptedConfig(with).Salt == salt {
		return with
	}
	return file
}

// WithSecret returns a copy of a Pulumi.<stack>.yaml with a secret taken from saved, a copy of the file in
// which Pulumi has set it. Pulumi drops blank lines and may move comments, so saved itself is only used as a
// fallback if config is in flow style.
func WithSecret(file, saved []byte, key string) []byte {
	was, is, with := readEncryptedConfig(file), readEncryptedConfig(saved), file
	if was.Salt == "" && is.Salt != "" {
		with = WithSalt(file, is.Salt)
	}
	if old := was.secret(key); old != "" {
		with = bytes.Replace(with, []byte(old), []byte(is.secret(key)), 1)
	} else {
		with = withSecretLines(with, key, is.secret(key))
	}
	if got := readEncryptedConfig(with); got.Salt != is.Salt || got.secret(key) != is.secret(key) {
		return ClusterLast(saved)
	}
	return with
}

// WithoutSecrets returns a Pulumi.<stack>.yaml with its secrets and salt removed, and the names of those
// secrets. left lists the secrets that could not be removed, because they are not in the format that Pulumi and
// weir write.
func WithoutSecrets(file []byte) (without []byte, names, left []string) {
	secrets := func(text []byte) (all []string) {
		s := readEncryptedConfig(text)
		for key := range s.Config {
			if short := strings.TrimPrefix(key, config.Namespace); s.secret(short) != "" {
				all = append(all, short)
			}
		}
		slices.Sort(all)
		return all
	}
	without = secretLines.ReplaceAll(saltLine.ReplaceAll(file, nil), nil)
	return without, secrets(file), secrets(without)
}

// withSecretLines inserts a secret as the first entry under config.
func withSecretLines(file []byte, key, value string) []byte {
	opening := configLine.FindIndex(file)
	if opening == nil {
		return withLines(file, len(file), "config:", "  "+config.Namespace+key+":", "    secure: "+value)
	}
	indent := "  "
	if first := indentedLine.FindSubmatch(file[opening[1]:]); first != nil {
		indent = string(first[1])
	}
	return withLines(file, opening[1], indent+config.Namespace+key+":", indent+"  secure: "+value)
}
