package kafkaclient

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestConfigureAuth_UsesSystemdCredentials(t *testing.T) {
	for _, c := range []struct {
		name, dir, text, want string
		secured               bool
	}{
		{"an unauthenticated cluster", "", "", "", false},
		{"unrelated credentials", t.TempDir(), "", "", false},
		{"credentials that systemd failed to mount", filepath.Join(t.TempDir(), "missing"), "", "shared mount", false},
		{"a file without a key", t.TempDir(), "garbage", "kafka.pem", false},
		{"a key and certificates", t.TempDir(), credentialsPEM(t), "", true},
	} {
		t.Setenv(credentialsEnv, c.dir)
		if c.text != "" {
			if err := os.WriteFile(filepath.Join(c.dir, credentialFile), []byte(c.text), 0o400); err != nil {
				t.Fatal(err)
			}
		}
		config := sarama.NewConfig()
		err := ConfigureAuth(config)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "garbage")) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
		if config.Net.TLS.Enable != c.secured || c.secured && len(config.Net.TLS.Config.Certificates) != 1 {
			t.Errorf("%s: TLS is %t, want %t", c.name, config.Net.TLS.Enable, c.secured)
		}
	}
}

// credentialsPEM returns a job's credential file: its key, its certificate and the CA certificate.
func credentialsPEM(t *testing.T) string {
	t.Helper()
	caKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(time.Hour)}
	signed := func(template *x509.Certificate, key *ecdsa.PrivateKey) string {
		der, err := x509.CreateCertificate(rand.Reader, template, ca, key.Public(), caKey)
		if err != nil {
			t.Fatal(err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	own := signed(&x509.Certificate{SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "job"}, NotAfter: ca.NotAfter}, key)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})) + own + signed(ca, caKey)
}

func TestConfigureAuth_SCRAMPassword(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(credentialsEnv, dir)
	text := pem.EncodeToMemory(&pem.Block{Type: "LOGIN", Bytes: []byte(`{"plain":true,"mechanism":"SCRAM-SHA-256","user":"admin","password":"p\"w"}`)})
	if err := os.WriteFile(filepath.Join(dir, credentialFile), text, 0o600); err != nil {
		t.Fatal(err)
	}
	c := sarama.NewConfig()
	if err := ConfigureAuth(c); err != nil {
		t.Fatal(err)
	}
	if s := c.Net.SASL; c.Net.TLS.Enable || !s.Enable || s.User != "admin" || s.Password != `p"w` || s.Mechanism != sarama.SASLTypeSCRAMSHA256 {
		t.Errorf("got TLS %t and %+v", c.Net.TLS.Enable, s)
	}
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
}
