package properties

import "regexp"

var (
	// sensitiveName matches the names of other secret properties, which Masked does not cover.
	sensitiveName = regexp.MustCompile(`(?i)(superDigest|user\.info|[._-](pass|pwd)|secret[._-]?(key|id|old))$`)
	// sensitiveValue matches a URL with a password, and a secret within a list of options or a query string.
	sensitiveValue = regexp.MustCompile(`(?i)://[^/@\s]*:[^/@\s]*@|(` + SecretKeywords + `)\w*=`)
)

// Sensitive reports whether a setting or a system property appears to hold a secret.
func Sensitive(name, value string) bool {
	line := name + "=x"
	return Masked(line) != line || sensitiveName.MatchString(name) || ContainsSecret(value)
}

// ContainsSecret reports whether a value embeds a secret, such as the password in a URL.
func ContainsSecret(value string) bool { return sensitiveValue.MatchString(value) }

// optionKeywords matches the names of secrets in connection strings and JSON.
const optionKeywords = SecretKeywords + `|pwd|(?:account|access|secret|shared|master)[_.-]?key\b|signature\b|\bsig\b|\bpass\b`

// embeddedSecrets match the secrets inside a text. The groups of each hold the text before and after the secret.
var embeddedSecrets = []*regexp.Regexp{
	regexp.MustCompile(`(://[^/@\s:]*:)[^/@\s]+(@)`),
	regexp.MustCompile(`(?i)(jdbc:oracle:\w+:[^/@\s]+/)(?:"[^"]*"|[^@\s]+)(@)`),
	// A JSON key must end with the keyword, so that a destination such as token_uri stays visible.
	regexp.MustCompile(`(?i)((?:` + optionKeywords + `|authorization)s?["']\s*:\s*)(?:"(?:[^"\\]|\\.)*"|'[^']*'|\d+)`),
	regexp.MustCompile(`(?i)((?:` + optionKeywords + `)\w*=|--[\w-]*(?:` + SecretKeywords + `),? |authorization: ?\w+ )(?:"(?:[^"\\]|\\.)*"|'[^']*'|\{(?:[^}]|\}\})*\}|[^\s&;,]+)`),
	regexp.MustCompile(`(PRIVATE KEY-----)[^-]+(-----END)`),
}

// MaskEmbedded replaces the passwords of URLs, the values of secret options and private keys with mask, and keeps the rest
// of the text.
func MaskEmbedded(text, mask string) string {
	for _, re := range embeddedSecrets {
		text = re.ReplaceAllString(text, "${1}"+mask+"${2}")
	}
	return text
}
