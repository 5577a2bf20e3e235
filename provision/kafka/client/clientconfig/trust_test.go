package clientconfig

import (
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka/security/certificate"
)

func TestLoad_CADirectoryAndTrustStoreWithoutMAC(t *testing.T) {
	ca, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode([]byte(ca.Certificate))
	parsed, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	store, err := pkcs12.Passwordless.EncodeTrustStore([]*x509.Certificate{parsed}, "")
	if err != nil {
		t.Fatal(err)
	}
	for setting, valid := range map[string]bool{
		"ssl.ca.location=" + filepath.Dir(writeFile(t, t.TempDir(), "0a1b2c3d.0", ca.Certificate)):                       true,
		"ssl.ca.location=" + filepath.Dir(writeFile(t, t.TempDir(), "ca.pem", ca.Certificate)):                           false,
		"ssl.truststore.password=changeit\nssl.truststore.location=" + writeFile(t, t.TempDir(), "t.p12", string(store)): true,
	} {
		if _, err := Load(writeFile(t, t.TempDir(), "c", "security.protocol=SSL\n"+setting), "a:1"); (err == nil) != valid {
			t.Errorf("%s: got %v, want it to be valid: %t", setting, err, valid)
		}
	}
}
