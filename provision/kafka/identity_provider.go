package kafka

import (
	"cmp"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"weir/provision/certificate"
	"weir/provision/kafka/internal/tokens"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/systemd"
)

// OAuth describes the identity provider whose tokens a secured cluster accepts. The principal of a token is
// User:oauth:CLAIM, which no certificate or password can have; see package tokens.
type OAuth struct {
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
}

const defaultClaim = "sub"

// oauth returns the identity provider, or nil if there is none.
func (s Spec) oauth() *OAuth {
	if s.Security == nil {
		return nil
	}
	return s.Security.OAuth
}

// SigningKeysFile returns the path at which each broker saves the identity provider's keys after every successful
// request. The name depends on the URL, so that the keys of a previous provider are never used.
func (s Spec) SigningKeysFile() string {
	sum := sha256.Sum256([]byte(s.oauth().JWKSURL))
	return fmt.Sprintf("%s/jwks-%x.json", s.Layout.TempDir, sum[:8])
}

func (s Spec) providerCAFile() string { return s.Layout.ConfigDir + "/oauth-ca.pem" }

func (s Spec) tokenValidator() tokens.Validator {
	return tokens.Validator{Home: s.Release.Link(), SourceDir: s.Layout.ConfigDir, ClassDir: s.Layout.TempDir + "/oauth"}
}

// tokenSettings returns the settings that the token validator reads.
func (s Spec) tokenSettings() []setting {
	o := s.oauth()
	if o == nil {
		return nil
	}
	rows := []setting{
		{key: "sasl.oauthbearer.expected.issuer", value: o.Issuer},
		{key: "sasl.oauthbearer.expected.audience", value: o.Audience},
		{key: "sasl.oauthbearer.sub.claim.name", value: cmp.Or(o.PrincipalClaim, defaultClaim), note: "the principal is User:oauth: followed by this claim"},
		{key: jwksURLKey, value: o.JWKSURL},
		{key: tokens.KeysFileSetting, value: s.SigningKeysFile(), note: "used if the broker starts while the identity provider is down"},
	}
	if o.CACertificate != "" {
		rows = append(rows, setting{key: tokens.CAFileSetting, value: s.providerCAFile()})
	}
	return rows
}

// addTokenValidator adds the validator's files to a broker's state. A change to any of them restarts the broker.
func (s Spec) addTokenValidator(state *machine.State) (paths []string) {
	o := s.oauth()
	if o == nil {
		return nil
	}
	files := s.tokenValidator().Files()
	if o.CACertificate != "" {
		files = append(files, s.Layout.ConfigFile("oauth-ca.pem", cleanPEM(o.CACertificate)))
	}
	for _, f := range files {
		state.Files, paths = append(state.Files, f), append(paths, f.Path)
	}
	return paths
}

// loadTokenValidator makes a broker's unit compile the validator and put it on the class path.
func (s Spec) loadTokenValidator(unit *systemd.Service) {
	if s.oauth() != nil {
		s.tokenValidator().AddTo(unit)
	}
}

// cleanPEM returns only the certificates of a PEM text, in the form that Java reads.
func cleanPEM(text string) (clean string) {
	all, _ := certificate.ParseAll(text) // Validate reports an invalid certificate
	for _, c := range all {
		clean += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	return clean
}

func (o *OAuth) validate(p *problem.List) {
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
		{"audience", o.Audience, "the aud claim of your tokens", false},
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
