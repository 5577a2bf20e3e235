package access

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// The authentication methods of a user.
const (
	SCRAM = "scram"
	MTLS  = "mtls"
	OAuth = "oauth"
)

// CertificatesTopic is the topic in which ops records the client certificates that it has issued.
const CertificatesTopic = "__weir_client_certificates"

// oauthPrefix precedes the principal claim in the name of a token's holder, so that no token can name any other kind of user.
const oauthPrefix = "oauth:"

// maxSubjectBytes is the maximum length of a token's subject (OpenID Connect Core 1.0, section 2).
const maxSubjectBytes = 255

// OAuthName returns the name under which Kafka's ACLs and quotas know the holder of a token.
func OAuthName(subject string) string { return oauthPrefix + subject }

// ParseOAuthName is the inverse of [OAuthName]. ok is false for the name of any other kind of user.
func ParseOAuthName(name string) (subject string, ok bool) {
	return strings.CutPrefix(name, oauthPrefix)
}

// ValidateMethod returns an error unless method is an authentication method.
func ValidateMethod(method string) error {
	if all := []string{SCRAM, MTLS, OAuth}; !slices.Contains(all, method) {
		return fmt.Errorf("unknown authentication method %q; %s", method, nearest(strings.ToLower(method), all))
	}
	return nil
}

// ValidateSubject returns an error if the value of a principal claim cannot be declared.
func ValidateSubject(subject string) error {
	switch {
	case len(subject) > maxSubjectBytes || strings.ContainsFunc(subject, unicode.IsControl) || strings.TrimSpace(subject) != subject:
		return fmt.Errorf("invalid subject %q: must have at most %d bytes, no control characters and no surrounding spaces", subject, maxSubjectBytes)
	case strings.HasSuffix(subject, "*"):
		return fmt.Errorf("invalid subject %q: Kafka does not support patterns in principals", subject)
	}
	return nil
}
