package supportbundle

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"weir/provision/machine/properties"
)

const hidden = "[secret]"

// AddSecrets redacts the given values in all files that are added afterwards.
func (a *Archive) AddSecrets(secrets ...string) {
	var all []string
	for _, s := range slices.Compact(slices.Sorted(slices.Values(secrets))) {
		for _, part := range parts(s) {
			all = append(all, encodings(part)...)
		}
	}
	a.masker.AddSecrets(all...)
}

// parts returns a secret without any certificates, which are public, and the passwords that it contains if it is a JAAS
// configuration or a URL. A program may log those separately.
func parts(secret string) []string {
	all := []string{certificateBlock.ReplaceAllString(secret, "")}
	for _, match := range jaasOption.FindAllStringSubmatch(secret, -1) {
		all = append(all, strings.Trim(match[2], `"'`))
	}
	for _, match := range urlPassword.FindAllStringSubmatch(secret, -1) {
		decoded, _ := url.PathUnescape(match[2]) // empty, and therefore ignored, if it is not encoded
		all = append(all, match[2], decoded)
	}
	return all
}

// encodings returns the forms in which a secret may appear in text: plain, URL-encoded, base64, and escaped for JSON or
// for a properties file.
func encodings(secret string) []string {
	text, _ := json.Marshal(secret) // a string always marshals
	_, escaped, _ := strings.Cut(properties.File{{Settings: []properties.Setting{{Key: "k", Value: secret}}}}.String(), "k=")
	return []string{secret, url.QueryEscape(secret), base64.StdEncoding.EncodeToString([]byte(secret)), string(text[1 : len(text)-1]), url.PathEscape(secret), escaped}
}

const (
	// keywords matches the parts of a name that mark its value as a secret.
	keywords = properties.SecretKeywords + `|[._-]key|(?:access|account|secret|encrypted)key|user\.info|authorization`
	// quoted matches a single- or double-quoted value, also within another quoted string.
	quoted = `"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|\\"[^\n]*?\\"`
)

var (
	// named matches flags and settings with a sensitive name, along with their values: key=value, key: value
	// and "key": "value". An unquoted value ends at the next comma or the end of the line. A flag's value is a
	// single word.
	named = regexp.MustCompile(`(?i)((?:^|\s)-[\w.-]*(?:` + keywords + `)[\w.-]*(?:\s*[=:]\s*|\s+))(` + quoted + `|\S+)|` +
		`((?:` + keywords + `)(?:[_-][\w.-]*)?(?:\\?["'])?\s*[=:]\s*)(` + quoted + `|[^,;"'\s][^,;"'\n]*)`)
	// setting matches a line that consists only of a sensitive setting, whose value may then contain commas.
	setting = regexp.MustCompile(`(?i)^(\s*[\w.-]*(?:` + keywords + `)s?\s*[=:]\s*)(\S[^\n]*)`)
	// jaasOption matches a sensitive option of a login module. PLAIN lists the users' passwords as user_NAME.
	jaasOption  = regexp.MustCompile(`(?i)(\b(?:user_[\w.@-]+|\w*(?:password|secret))\s*=\s*)(` + quoted + `|[^\s;]+)`)
	urlPassword = regexp.MustCompile(`(://[^\s/:@]*:)([^\s/]+)@`)
	// xmlProperty matches a sensitive setting in one of Hadoop's configuration files.
	xmlProperty = regexp.MustCompile(`(?i)(<name>[^<]*(?:` + keywords + `)s?</name>\s*<value>)[^<]*`)
	// suspicious lists the substrings that mark a line for the slower regular expressions.
	suspicious = []string{"passw", "passphrase", "secret", "credential", "key", "token", "encryptionsalt", "user_", "user.info", "authorization", "@"}

	// keyBlock matches a PEM private key in any context.
	keyBlock         = regexp.MustCompile(`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?(?:-----END [A-Z0-9 ]*PRIVATE KEY-----|$)`)
	certificateBlock = regexp.MustCompile(`(?s)-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----`)
)

// Masked returns text with all secrets redacted.
func (a *Archive) Masked(text string) string {
	// Keys go first. All keys share their first line, so masking a known key would hide the start of the others from keyBlock.
	return MaskedByName(a.masker.Text(keyBlock.ReplaceAllString(text, hidden)))
}

// MaskedByName redacts the passwords in URLs, and the values of flags and settings whose names suggest a secret.
func MaskedByName(text string) string {
	text = xmlProperty.ReplaceAllString(text, "${1}"+hidden)
	var out strings.Builder
	for lines := strings.SplitAfter(text, "\n"); len(lines) > 0; {
		line, low := lines[0], strings.ToLower(lines[0])
		lines = lines[1:]
		if slices.ContainsFunc(suspicious, func(word string) bool { return strings.Contains(low, word) }) {
			lines = lines[continuation(line, lines):]
			line = named.ReplaceAllString(setting.ReplaceAllString(line, "${1}"+hidden), "${1}${3}"+hidden)
			line = urlPassword.ReplaceAllString(jaasOption.ReplaceAllString(line, "${1}"+hidden), "${1}"+hidden+"@")
		}
		out.WriteString(line)
	}
	return out.String()
}

// continuation returns how many of the following lines belong to the value of a sensitive setting: the lines after a
// trailing backslash in a properties file, or a YAML block scalar.
func continuation(line string, following []string) (n int) {
	match := setting.FindStringSubmatch(line)
	if match == nil {
		return 0
	}
	if value := strings.TrimSpace(match[2]); value == "|" || value == ">" || value == "|-" || value == ">-" {
		indent := func(s string) int { return len(s) - len(strings.TrimLeft(s, " ")) }
		for n < len(following) && (indent(following[n]) > indent(line) || following[n] == "\n") {
			n++
		}
		return n
	}
	for ; n < len(following) && strings.HasSuffix(strings.TrimRight(line, "\r\n"), `\`); n++ {
		line = following[n]
	}
	return n
}

// secretVariable matches the name of an environment variable that holds a secret, such as WEIR_CA_PASSPHRASE.
var secretVariable = regexp.MustCompile(`(?i)(?:` + keywords + `)$`)

// EnvironmentSecrets returns the secrets in a list of NAME=VALUE pairs. A command that ops runs, such as a CA's signing
// command, can print them to a run log.
func EnvironmentSecrets(environment []string) (all []string) {
	for _, variable := range environment {
		if name, value, _ := strings.Cut(variable, "="); secretVariable.MatchString(name) {
			all = append(all, value)
		}
	}
	return all
}
