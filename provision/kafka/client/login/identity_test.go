package login

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka/security/certificate"
)

// Every common keystore format must be detected, regardless of the file name.
func TestNewIdentity_ReadsAllKeystoreFormats(t *testing.T) {
	const password = "changeit"
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	issued, err := ca.Issue("db-1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
	if err != nil {
		t.Fatal(err)
	}
	root, err := certificate.Parse(ca.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	encrypted, err := pkcs8.MarshalPrivateKey(pair.PrivateKey, []byte(password), nil)
	if err != nil {
		t.Fatal(err)
	}
	plain, _ := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	own, trust := keystore.New(), keystore.New()
	_ = own.SetPrivateKeyEntry("db-1", keystore.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: plain, CertificateChain: []keystore.Certificate{{Type: "X509", Content: pair.Certificate[0]}}}, []byte(password))
	_ = trust.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{CreationTime: time.Now(), Certificate: keystore.Certificate{Type: "X509", Content: root.Raw}})
	var jks, trusted bytes.Buffer
	if err := own.Store(&jks, []byte(password)); err != nil {
		t.Fatal(err)
	}
	if err := trust.Store(&trusted, []byte(password)); err != nil {
		t.Fatal(err)
	}
	modern, _ := pkcs12.Modern.WithRand(rand.Reader).Encode(pair.PrivateKey, pair.Leaf, []*x509.Certificate{root}, password)
	known, _ := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{root}, password)
	for name, files := range map[string][2]string{
		"PEM":                                  {issued.Key + issued.Certificate, ca.Certificate},
		"PEM with a password":                  {string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: encrypted})) + issued.Certificate, ca.Certificate},
		"JKS":                                  {jks.String(), trusted.String()},
		"PKCS #12":                             {string(modern), string(known)},
		"same file as keystore and truststore": {string(modern), string(modern)},
	} {
		settings := map[string]string{
			"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": `a.PlainLoginModule required username="shop" password="p\"w";`,
			"ssl.keystore.location": "/own", "ssl.keystore.password": password, "ssl.truststore.location": "/trust", "ssl.truststore.password": password,
		}
		id, err := newIdentity(settings, map[string]string{"/own": files[0], "/trust": files[1]})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if !bytes.Equal(id.Certificate.Certificate[0], pair.Certificate[0]) || id.Password.User != "shop" || id.Password.Password != `p"w` {
			t.Errorf("%s: got %d certificates, and user %q", name, len(id.Certificate.Certificate), id.Password.User)
		}
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: id.RootCAs, DNSName: "db-1"}); err != nil {
			t.Errorf("%s: the authority is not trusted: %v", name, err)
		}
		settings["ssl.keystore.password"], settings["ssl.truststore.password"] = "wrong", "wrong"
		if _, err := newIdentity(settings, map[string]string{"/own": files[0], "/trust": files[1]}); name != "PEM" && (err == nil || strings.Contains(err.Error(), "PRIVATE")) {
			t.Errorf("%s: with a wrong password got %v", name, err)
		}
	}
}

func TestReadJKS_SkipsIntegrityCheckWithoutPassword(t *testing.T) {
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	root, err := certificate.Parse(ca.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	trust := keystore.New()
	entry := keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X509", Content: root.Raw}}
	if err := trust.SetTrustedCertificateEntry("ca", entry); err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	if err := trust.Store(&file, []byte("changeit")); err != nil {
		t.Fatal(err)
	}

	for name, text := range map[string]string{"unchanged": file.String(), "with a final newline": file.String() + "\n"} {
		s, err := readJKS([]byte(text), "", nil)
		if err != nil || len(s.certificates) != 1 || !s.certificates[0].Equal(root) {
			t.Errorf("%s: got %d certificates and error %v, want the CA", name, len(s.certificates), err)
		}
	}
	for length := range file.Len() {
		_, err := readJKS(file.Bytes()[:length], "", nil)
		if err == nil {
			t.Fatalf("the first %d of %d bytes were accepted", length, file.Len())
		}
	}
}

func TestIdentity_JobsSkipNamesOnlyIfGoCannotMatchThem(t *testing.T) {
	id := Identity{Certificate: tls.Certificate{Leaf: &x509.Certificate{Subject: pkix.Name{CommonName: "k1.example.org"}, IPAddresses: []net.IP{{192, 0, 2, 1}}}}}
	for host, want := range map[string]bool{"k1.example.org": true, "192.0.2.1": false, "k2.example.org": false} {
		if got := id.missingSANs(host); got != want {
			t.Errorf("%s: got %t, want %t", host, got, want)
		}
	}
}
