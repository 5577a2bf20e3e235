package e2e

import (
	"crypto/tls"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka/security/certificate"
)

// The user till starts with a password, and then changes to mTLS.
const (
	tillWithPassword    = "      till: {write: [orders]}\n"
	tillWithCertificate = "      till: {authentication: mtls, write: [orders]}\n"
)

// newRequest creates key.pem and a request in dir that asks for a broker's identity, and returns the request's path.
func newRequest(t *testing.T, dir string) string {
	t.Helper()
	request := filepath.Join(dir, "request.csr")
	out, err := exec.CommandContext(t.Context(), "openssl", "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", filepath.Join(dir, "key.pem"),
		"-subj", "/CN=broker", "-addext", "extendedKeyUsage=serverAuth,clientAuth", "-out", request).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return request
}

// exportedTLSConfig returns a TLS configuration with the PEM files that ops user credentials wrote to dir.
func exportedTLSConfig(t *testing.T, dir string) *tls.Config {
	t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	return clientTLSConfig(t, certificate.Pair{Certificate: read("ca.pem")}, certificate.Pair{Certificate: read("certificate.pem"), Key: read("key.pem")})
}

// testClientCertificates issues certificates for a generated key and for a request, and checks that both have exactly the
// user's permissions and are listed.
func (c securedCluster) testClientCertificates(t *testing.T) {
	generated, requested := t.TempDir(), t.TempDir()
	env := []string{"user", "credentials", "till", "--dir"}
	c.mustOps(t, 0, append(env, generated)...)
	c.mustOps(t, 0, append(env, generated)...) // a renewal
	wantAll(t, c.mustOps(t, 0, append(env, requested, "--csr", newRequest(t, requested), "--days", "30")...).stderr, "for CN=till,OU=users")
	for _, dir := range []string{generated, requested} {
		config := loadConfig()
		config.Net.TLS.Enable, config.Net.TLS.Config = true, exportedTLSConfig(t, dir)
		config.Producer.Retry.Max, config.Metadata.Retry.Max = 1, 0
		config.Producer.Return.Successes = true
		producer, err := sarama.NewSyncProducer(c.at(9094), config)
		if err != nil {
			t.Fatal(err)
		}
		for topic, want := range map[string]error{"orders": nil, "prices": sarama.ErrTopicAuthorizationFailed} {
			if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("paid")}); !errors.Is(err, want) {
				t.Errorf("writing to %s with the files in %s: got %v, want %v", topic, dir, err, want)
			}
		}
		_ = producer.Close()
	}
	list := c.mustOps(t, 0, "user", "certificates").stdout
	if strings.Count(list, "\ntill ") != 3 || strings.Count(list, "replaced") != 1 {
		t.Errorf("got this list, want three certificates, one of them replaced:\n%s", list)
	}
}
