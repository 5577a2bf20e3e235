package client

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka/security/certificate"
)

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func withCertificate(t *testing.T, dir string) Client {
	t.Helper()
	ca, old := must(certificate.NewCA("test", time.Now()))(t), must(certificate.NewCA("test", time.Now()))(t)
	own := must(ca.IssueUser("shop", time.Now()))(t)
	return Client{User: "shop", Certificate: &own, Authority: ca.Certificate + old.Certificate, Dir: dir}
}

// wantKeyStore checks that the key store has the client's certificate, and returns its password.
func wantKeyStore(t *testing.T, c Client) string {
	t.Helper()
	password := strings.TrimSpace(string(must(os.ReadFile(filepath.Join(c.Dir, passwordFile)))(t)))
	_, leaf, _, err := pkcs12.DecodeChain(must(os.ReadFile(filepath.Join(c.Dir, keyStoreFile)))(t), password)
	if err != nil || !leaf.Equal(must(certificate.Parse(c.Certificate.Certificate))(t)) || !leaf.Equal(Installed(c.Dir)) {
		t.Fatalf("the key store does not have the issued certificate: %v", err)
	}
	if properties := string(must(os.ReadFile(filepath.Join(c.Dir, "client.properties")))(t)); !strings.Contains(properties, "\nssl.keystore.password="+password+"\n") {
		t.Errorf("client.properties does not have the password:\n%s", properties)
	}
	return password
}

func TestWrite_RenewalKeepsStorePassword(t *testing.T) {
	dir := t.TempDir()
	var passwords []string
	for range 2 {
		if err := CheckKey(dir); err != nil {
			t.Fatal(err)
		}
		c := withCertificate(t, dir)
		must(c.Write())(t)
		passwords = append(passwords, wantKeyStore(t, c))
	}
	cas := must(pkcs12.DecodeTrustStore(must(os.ReadFile(filepath.Join(dir, trustStoreFile)))(t), passwords[0]))(t)
	if passwords[0] != passwords[1] || len(cas) != 2 {
		t.Errorf("got the passwords %q and %d CAs; want one password and both CAs", passwords, len(cas))
	}
}

func TestWrite_KeepsUsersOwnKey(t *testing.T) {
	c := withCertificate(t, t.TempDir())
	if err := os.WriteFile(filepath.Join(c.Dir, keyFile), []byte(c.Certificate.Key), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := CheckKey(c.Dir); err == nil || !strings.Contains(err.Error(), "will not be overwritten") {
		t.Errorf("got %v, want a refusal to generate another key", err)
	}
	c.Certificate.Key = ""
	must(c.Write())(t)
	command := exec.CommandContext(t.Context(), "sh", "-c", c.KeyStoreCommand())
	command.Dir = c.Dir
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	wantKeyStore(t, c)
}
