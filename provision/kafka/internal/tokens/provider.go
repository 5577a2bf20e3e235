package tokens

import (
	"encoding/pem"
	"net/url"
	"strings"
	"unicode"

	"weir/provision/kafka/security/certificate"
	"weir/provision/problem"
)

// Provider describes the identity provider whose tokens a secured cluster accepts. The principal of a token is
// User:oauth:CLAIM, which no certificate or password can have.
type Provider struct {
	// Issuer and Audience are the required values of the iss and aud claims. JWKSURL serves the signing keys.
	Issuer   string `json:"issuer"`
	JWKSURL  string `json:"jwksUrl"`
	Audience string `json:"audience"`
	// PrincipalClaim is the claim that names the user. The default is sub.
	PrincipalClaim string `json:"principalClaim,omitempty"`
	// CACertificate holds the PEM-encoded CAs of the provider's HTTPS server. The default is Java's trust store.
	CACertificate string `json:"caCertificate,omitempty"`
	// TokenURL and Scope are for clients; the brokers do not use them.
	TokenURL string `json:"tokenUrl,omitempty"`
	Scope    string `json:"scope,omitempty"`
	// AudienceClaim is the claim that must contain Audience. The default is aud.
	AudienceClaim string `json:"audienceClaim,omitempty"`
	// RequestAudience makes clients send Audience as a parameter of their token requests.
	RequestAudience bool `json:"requestAudience,omitempty"`
}

// OtherAudienceClaim returns the claim that replaces aud, or "".
func (o *Provider) OtherAudienceClaim() string {
	if o.AudienceClaim == "aud" {
		return ""
	}
	return o.AudienceClaim
}

// DefaultClaim is the default of [Provider.PrincipalClaim].
const DefaultClaim = "sub"

// CAFile returns only the certificates of CACertificate, in the form that Java reads.
func (o *Provider) CAFile() (clean string) {
	all, _ := certificate.ParseAll(o.CACertificate) // Validate reports an invalid certificate
	for _, c := range all {
		clean += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return clean
}

// Validate adds the problems of the provider, which may be nil, to p.
func (o *Provider) Validate(p *problem.List) {
	if o == nil {
		return
	}
	const at = "security.oauth."
	for _, f := range []struct {
		key, value, required string
		url                  bool
	}{
		{"issuer", o.Issuer, "the iss claim of your tokens", false},
		{"jwksUrl", o.JWKSURL, "the jwks_uri in the provider's /.well-known/openid-configuration", true},
		{"audience", o.Audience, "the aud claim of your tokens, or see audienceClaim if they omit it (docs/listeners.md#auth0-and-amazon-cognito)", false},
		{"audienceClaim", o.AudienceClaim, "", false},
		{"principalClaim", o.PrincipalClaim, "", false},
		{"tokenUrl", o.TokenURL, "", true},
	} {
		switch u, err := url.Parse(f.value); {
		case f.value == "" && f.required != "":
			p.Add(at+f.key, "is required; set it to %s", f.required)
		case f.value == "":
		case strings.ContainsFunc(f.value, unicode.IsSpace) || strings.ContainsFunc(f.value, unicode.IsControl) || strings.Contains(f.value, "${"):
			p.Add(at+f.key, "must be one word without variables, got %q", f.value)
		case f.url && (err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil):
			p.Add(at+f.key, "must be an HTTPS URL without credentials")
		}
	}
	if strings.Contains(o.Audience, ",") { // Kafka would split it, and accept a token for any of the parts
		p.Add(at+"audience", "must be a single value without commas, got %q", o.Audience)
	}
	if strings.ContainsFunc(o.Scope, unicode.IsControl) {
		p.Add(at+"scope", "must be one line, got %q", o.Scope)
	}
	if all, err := certificate.ParseAll(o.CACertificate); strings.Contains(o.CACertificate, "PRIVATE KEY") {
		p.Add(at+"caCertificate", "contains a private key; keep only the certificates")
	} else if o.CACertificate != "" && (err != nil || len(all) == 0) {
		p.Add(at+"caCertificate", "must be the text of a PEM file, starting with -----BEGIN CERTIFICATE-----; paste it as a block after caCertificate: |")
	}
}
