package e2e

import (
	"crypto/tls"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
)

// The CA is rotated while an mTLS client produces. Step 2 is killed after its first restart, and ops up completes it.
func testCARotation_ResumesAfterKill(t *testing.T) {
	c, began := sharedProcedureCluster(t, securedLayout), time.Now()
	issue := func() certificate.Pair {
		issued, err := c.ca(t).IssueUser(procedureUser, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return issued
	}
	exportCAs := func() string { return c.mustOps(t, 0, "certificate").stdout }
	oldCA, oldCertificate := exportCAs(), issue()
	var client rotatingClient
	client.use(t, oldCA, oldCertificate)
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, client.config()
	load := startLoadAs(t, "rotated", c.addresses(3, kafka.DefaultTLSPort), config)

	wantAll(t, c.mustOps(t, 0, "certificate", "--rotate-ca", "--yes").all(), "step 1 of 3", "--reissue")
	c.wantConnects(t, "a client with only the old CA", client.config(), true)
	wantAll(t, c.mustOps(t, 2, "certificate", "--drop-old-ca", "--yes").all(), "not the next step")
	wantAll(t, c.mustOps(t, 2, "certificate", "--reissue").all(), "confirmation is required: after this step")
	bundle := exportCAs()
	client.use(t, bundle, oldCertificate)

	c.killAfterFirstRestart(t, "certificate", "--reissue", "--yes")
	wantAll(t, c.mustOps(t, 2, "certificate", "--drop-old-ca", "--yes").all(), "step 2 of 3", "is incomplete")
	c.mustOps(t, 0, "up", "--no-verify")
	wantAll(t, c.mustOps(t, 0, "status").all(), "step 2 of 3", "is complete", "remaining steps:\n  1. drop the old CA\n", "--drop-old-ca")
	c.wantConnects(t, "a client with the old certificate", client.config(), true)
	c.wantConnects(t, "a client with only the old CA", clientTLSConfig(t, certificate.Pair{Certificate: oldCA}, oldCertificate), false)
	newCertificate := issue()
	client.use(t, bundle, newCertificate)

	wantNone(t, c.mustOps(t, 0, "certificate", "--drop-old-ca", "--yes").stdout, "of 3 (")
	final := exportCAs()
	if cas := certificate.Bundle(final).CAs(); len(cas) != 1 || cas[0] == oldCA {
		t.Errorf("got the bundle\n%s\nwant only the new CA", final)
	}
	client.use(t, final, newCertificate)
	c.wantConnects(t, "a client with the new certificate", client.config(), true)
	c.wantConnects(t, "a client with the old certificate", clientTLSConfig(t, certificate.Pair{Certificate: final}, oldCertificate), false)
	load.finish(t)
	for _, m := range c.nodes().machines {
		script := fmt.Sprintf("journalctl -u %s --since=@%d -o cat | grep 'Connection to node.*failed authentication' | head -3", kafka.Unit, began.Unix())
		if failed := on(t, m, script); strings.TrimSpace(failed) != "" {
			t.Errorf("%s: got rejected connections between nodes, want none:\n%s", m.Name, failed)
		}
	}
	// Another client's deletion would leave the topic's settings in the metadata log, and the next scenario would warn of them.
	c.mustOps(t, 0, "topic", "delete", load.topic, "--yes")
	c.wantSettled(t)
}

// rotatingClient is an mTLS client whose trust store and certificate can be replaced while it runs.
type rotatingClient struct{ current atomic.Pointer[tls.Config] }

func (c *rotatingClient) use(t *testing.T, bundle string, own certificate.Pair) {
	t.Helper()
	c.current.Store(clientTLSConfig(t, certificate.Pair{Certificate: bundle}, own))
}

func (c *rotatingClient) config() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection checks against the current trust store
		VerifyConnection:   func(s tls.ConnectionState) error { return certificate.VerifyServer(s, c.current.Load().RootCAs, "") },
		GetClientCertificate: func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.current.Load().GetClientCertificate(request)
		},
	}
}

// wantConnects opens a new connection to every broker, and checks that it succeeds or that a certificate is rejected.
func (c procedureCluster) wantConnects(t *testing.T, who string, config *tls.Config, want bool) {
	t.Helper()
	for _, address := range c.addresses(3, kafka.DefaultTLSPort) {
		err := fetchMetadata(address, config)
		if want && err != nil || !want && (err == nil || !strings.Contains(err.Error(), "certificate")) {
			t.Errorf("%s at %s: got error %v, want a connection: %t", who, address, err, want)
		}
	}
}
