package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/security/certificate"
)

// securedStack is the stack of a cluster that requires authentication.
var securedStack = stackName + "-closed"

const securedConfig = `config:
  weir:cluster:
    machines:
      - {name: closed-1, address: 172.30.130.11, container: true}
      - {name: closed-2, address: 172.30.130.12, container: true}
      - {name: closed-3, address: 172.30.130.13, container: true}
    containers: {subnet: 172.30.130.0/24}
    kafka: {mode: kraft, version: 4.4.0, tls: {}, SECURITYconfig: {broker.heartbeat.interval.ms: 500, broker.session.timeout.ms: 5000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, heap: 320m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"}
    topics:
      - {name: orders, partitions: 3}
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: closed-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: closed-2, topic: user-behavior-topic}
`

// securedCluster is the project of securedStack, with the template of its stack file.
type securedCluster struct {
	project
	config string
}

// newSecuredCluster prepares the stack. Its machines are removed when the test ends.
func newSecuredCluster(t *testing.T) securedCluster {
	t.Helper()
	return securedCluster{newProject(t, securedStack).withContainers(t, "closed-", 3), securedConfig}
}

// stackFile returns the stack file, with kafka.security if secure is true.
func (c securedCluster) stackFile(secure bool) string {
	return strings.Replace(c.config, "SECURITY", map[bool]string{true: "security: {}, "}[secure], 1)
}

// at returns the brokers' addresses with the given port.
func (c securedCluster) at(port int) (all []string) {
	for i := range c.machines {
		all = append(all, fmt.Sprintf("172.30.130.%d:%d", 11+i, port))
	}
	return all
}

// ca returns the CA that signs the certificates of a stack's cluster.
func (p project) ca(t *testing.T) certificate.Pair {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, ".weir", p.stack, "authority.pem"))
	if err != nil {
		t.Fatal(err)
	}
	key, cert, _ := strings.Cut(string(text), "-----BEGIN CERTIFICATE")
	return certificate.Pair{Certificate: "-----BEGIN CERTIFICATE" + cert, Key: key}
}

// userTLSConfig returns a client TLS configuration with a certificate issued to the named user.
func userTLSConfig(t *testing.T, ca certificate.Pair, name string, now time.Time) *tls.Config {
	t.Helper()
	issued, err := ca.IssueUser(name, now)
	if err != nil {
		t.Fatal(err)
	}
	return clientTLSConfig(t, ca, issued)
}

// clientTLSConfig returns a client TLS configuration that trusts ca and presents own, unless own is empty.
func clientTLSConfig(t *testing.T, ca, own certificate.Pair) *tls.Config {
	t.Helper()
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	if !config.RootCAs.AppendCertsFromPEM([]byte(ca.Certificate)) {
		t.Fatalf("got %q, want a CA certificate in PEM format", ca.Certificate)
	}
	if own.Key != "" {
		pair, err := tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key))
		if err != nil {
			t.Fatal(err)
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	return config
}

// wantAccessControl checks that the cluster rejects every kind of unauthenticated or unauthorized client, and
// accepts a broker certificate.
func (c securedCluster) wantAccessControl(t *testing.T, when string) {
	t.Helper()
	wantAccessControlAt(t, "172.30.130.11", c.ca(t), when)
}

// wantAccessControlAt is like wantAccessControl for the node at host, in a cluster with the CA own.
func wantAccessControlAt(t *testing.T, host string, own certificate.Pair, when string) {
	t.Helper()
	now := time.Now()
	otherCA, err := certificate.NewCA("stranger", now)
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := otherCA.IssueUser("shop", now)
	if err != nil {
		t.Fatal(err)
	}
	broker, err := own.Issue(host, now)
	if err != nil {
		t.Fatal(err)
	}
	const years = 365 * 24 * time.Hour
	anonymous := clientTLSConfig(t, own, certificate.Pair{})
	rows := []struct {
		name string
		port int
		tls  *tls.Config
		want string
	}{
		{"a broker's own certificate", 9091, clientTLSConfig(t, own, broker), ""},
		{"no certificate on the client listener", 9094, anonymous, "certificate required"},
		{"no certificate on the inter-broker listener", 9091, anonymous, "certificate required"},
		{"no certificate on the controller listener", 9097, anonymous, "certificate required"},
		{"a certificate from an untrusted CA", 9094, clientTLSConfig(t, own, foreign), "unknown certificate authority|unknown certificate|bad certificate"},
		{"an expired certificate", 9094, userTLSConfig(t, own, "shop", now.Add(-6*years)), "expired certificate|unknown certificate|bad certificate"},
		{"a server-only certificate", 9094, clientTLSConfig(t, own, serverOnlyCert(t, own)), "unsupported certificate|unknown certificate|bad certificate"},
		{"a client that trusts another CA", 9094, clientTLSConfig(t, otherCA, certificate.Pair{}), "signed by unknown authority"},
		{"a user without ACLs", 9094, userTLSConfig(t, own, "shop", now), errNotAllowed.Error()},
		{"a user without ACLs on the inter-broker listener", 9091, userTLSConfig(t, own, "broker", now), errNotAllowed.Error()},
		{"no password", 9096, anonymous, "EOF|closed|reset"},
		{"plaintext on a TLS listener", 9094, nil, "EOF|closed|reset|invalid|timeout"},
		{"the plaintext client port", 9092, nil, "refused"},
		{"the plaintext controller port", 9093, nil, "refused"},
	}
	for _, row := range rows {
		got := "let in"
		if err := fetchMetadata(fmt.Sprintf("%s:%d", host, row.port), row.tls); err != nil {
			got = err.Error()
		}
		matches := false
		for want := range strings.SplitSeq(row.want, "|") {
			matches = matches || want != "" && strings.Contains(got, want)
		}
		if row.want == "" && got != "let in" || row.want != "" && !matches {
			t.Errorf("%s: %s at port %d: got %q, want %q", when, row.name, row.port, got, row.want)
		}
	}
}

// errNotAllowed means that a client connected but is not authorized to describe topics.
var errNotAllowed = errors.New("no topic is shown")

// fetchMetadata connects to a broker and sends a metadata request, as every client does first.
func fetchMetadata(address string, tlsConfig *tls.Config) error {
	config := loadConfig()
	config.Net.DialTimeout, config.Net.ReadTimeout = 5*time.Second, 5*time.Second
	config.Net.TLS.Enable, config.Net.TLS.Config = tlsConfig != nil, tlsConfig
	b := sarama.NewBroker(address)
	if err := b.Open(config); err != nil {
		return err
	}
	defer b.Close()
	if _, err := b.Connected(); err != nil {
		return err
	}
	resp, err := b.GetMetadata(sarama.NewMetadataRequest(config.Version, []string{"orders"}))
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || errors.Is(resp.Topics[0].Err, sarama.ErrTopicAuthorizationFailed) {
		return errNotAllowed
	}
	return nil
}

// serverOnlyCert returns a certificate that is not valid for client authentication.
func serverOnlyCert(t *testing.T, ca certificate.Pair) certificate.Pair {
	t.Helper()
	return signCert(t, ca, &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "broker"}, IPAddresses: []net.IP{net.IPv4(172, 30, 130, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
}

// Unauthenticated and unauthorized clients must still be rejected after another up and after a reboot.
func testSecuredCluster_EnforcesAccessControl(t *testing.T) {
	c := newSecuredCluster(t)
	step(t, "install", func(t *testing.T) {
		c.setFile(t, c.stackFile(true))
		c.mustOps(t, 0, "up", "--no-verify")
		c.wantAccessControl(t, "a new cluster")
	})
	step(t, "commands", c.testCommands)
	step(t, "no key leaks", c.wantNoKeyLeaks)
	var seller adminapi.Login
	step(t, "users", func(t *testing.T) { seller = c.testUsers(t) })
	step(t, "client certificates", c.testClientCertificates)
	external := newExternalAccess(t, c)
	step(t, "external listener and OAuth", func(t *testing.T) { external.testAdd(t, seller) })
	step(t, "tokens", external.testTokens)
	step(t, "verify external addresses", external.testVerify)
	external.idp.Stop()
	step(t, "certificate renewal", c.testRenewal)
	step(t, "machine down", c.testMachineDown)
	step(t, "reboot", func(t *testing.T) {
		for _, m := range c.machines {
			if err := m.Kill(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		c.mustOps(t, 0, "up", "--no-verify")
		c.wantAccessControl(t, "after a reboot and an up")
		external.wantSavedKeysUsed(t)
	})
}
