package kafkatest

import (
	"crypto/tls"
	"encoding/json"
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote/address"
)

// IdentityProvider is an OpenID Connect provider that serves HTTPS with a private CA. It can sign tokens while it is
// stopped.
type IdentityProvider struct {
	// OAuth holds the settings with which a cluster trusts the provider.
	OAuth kafka.OAuth
	// Client, if set before Start, can request tokens from the token endpoint.
	Client *OAuthClient

	address string
	tls     *tls.Config
	key     *mockoidc.Keypair
	server  *mockoidc.MockOIDC
}

// OAuthClient is an application that is registered with the provider.
type OAuthClient struct {
	ID, Secret, Scope string
	// Subject and Lifetime describe its tokens.
	Subject  string
	Lifetime time.Duration
	// Audience is the parameter that its requests must have. Claims changes its tokens, as for [IdentityProvider.Token].
	Audience string
	Claims   map[string]any
}

// NewIdentityProvider returns a provider that has not been started. It is stopped when the test ends.
func NewIdentityProvider(t *testing.T, host string, port int) *IdentityProvider {
	t.Helper()
	ca, err := certificate.NewCA("identity provider", time.Now())
	must(t, err)
	issued, err := ca.Issue(host, time.Now())
	must(t, err)
	pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
	must(t, err)
	p := &IdentityProvider{address: address.WithPort(host, port), tls: &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}}
	base := "https://" + p.address
	p.OAuth = kafka.OAuth{Issuer: base + mockoidc.IssuerBase, JWKSURL: base + mockoidc.JWKSEndpoint, Audience: "kafka", CACertificate: ca.Certificate}
	p.newKey(t)
	t.Cleanup(p.Stop)
	return p
}

func (p *IdentityProvider) newKey(t *testing.T) {
	t.Helper()
	var err error
	p.key, err = mockoidc.RandomKeypair(2048)
	must(t, err)
}

// Start starts serving the current signing key.
func (p *IdentityProvider) Start(t *testing.T) {
	t.Helper()
	server, err := mockoidc.NewServer(p.key.PrivateKey)
	must(t, err)
	if p.Client != nil {
		must(t, server.AddMiddleware(p.clientCredentialsGrant(t)))
	}
	listener, err := tls.Listen("tcp", p.address, p.tls)
	must(t, err)
	must(t, server.Start(listener, p.tls))
	p.server = server
}

// TokenURL returns the URL of the token endpoint.
func (p *IdentityProvider) TokenURL() string { return "https://" + p.address + mockoidc.TokenEndpoint }

// clientCredentialsGrant adds the grant that Kafka clients use, which mockoidc does not have.
func (p *IdentityProvider) clientCredentialsGrant(t *testing.T) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch id, secret, _ := r.BasicAuth(); {
			case r.FormValue("grant_type") != "client_credentials":
				next.ServeHTTP(w, r)
			case id != p.Client.ID || secret != p.Client.Secret || r.FormValue("scope") != p.Client.Scope:
				http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			case r.PostFormValue("audience") != p.Client.Audience:
				http.Error(w, `{"error":"access_denied"}`, http.StatusForbidden)
			default:
				claims := map[string]any{"exp": time.Now().Add(p.Client.Lifetime).Unix()}
				maps.Copy(claims, p.Client.Claims)
				token := p.Token(t, p.Client.Subject, claims)
				w.Header().Set("Content-Type", "application/json")
				_ = json.NewEncoder(w).Encode(map[string]any{"access_token": token, "token_type": "Bearer"}) // the client reports a broken response
			}
		})
	}
}

// Stop closes the provider's port.
func (p *IdentityProvider) Stop() {
	if p.server != nil {
		_ = p.server.Server.Close()
		p.server = nil
	}
}

// Rotate replaces the signing key, and withdraws the old one.
func (p *IdentityProvider) Rotate(t *testing.T) {
	t.Helper()
	p.Stop()
	p.newKey(t)
	p.Start(t)
}

// Token returns a valid token for a subject. changes replaces claims, and removes those whose value is nil.
func (p *IdentityProvider) Token(t *testing.T, subject string, changes map[string]any) string {
	t.Helper()
	claims := jwt.MapClaims{"iss": p.OAuth.Issuer, "aud": p.OAuth.Audience, "sub": subject, "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	token, err := p.key.SignJWT(claims)
	must(t, err)
	return token
}
