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
