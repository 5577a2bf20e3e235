package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"strings"
	"testing"
)

// testRenewal renews the brokers' keys and certificates and checks that they take effect without a restart.
func (c securedCluster) testRenewal(t *testing.T) {
	before, ran := c.servedCerts(t), c.processes(t)
	wantNone(t, c.mustOps(t, 0, "certificate", "--renew", "--yes", "--stack", securedStack, "--slow", busyHost).all(), "old certificate")
	for address, certificate := range c.servedCerts(t) {
		if certificate == before[address] {
			t.Errorf("%s shows the same certificate as before", address)
		}
	}
	if now := c.processes(t); !slices.Equal(now, ran) {
		t.Errorf("brokers restarted for new certificates: they were %v, and are %v", ran, now)
	}
}

// processes returns the brokers' PIDs.
func (c securedCluster) processes(t *testing.T) (all []string) {
	t.Helper()
	for _, m := range c.machines {
		all = append(all, strings.TrimSpace(on(t, m, "systemctl show --property=MainPID --value weir-kafka.service")))
	}
	return all
}

// servedCerts returns the certificate that each listener presents, keyed by address.
func (c securedCluster) servedCerts(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, port := range []int{9091, 9094, 9096, 9097, externalPort} {
		for _, address := range c.at(port) {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			tlsConn := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, VerifyPeerCertificate: func(chain [][]byte, _ [][]*x509.Certificate) error { // the certificate is only compared, not trusted
				all[address] = string(chain[0])
				return nil
			}})
			_ = tlsConn.HandshakeContext(t.Context()) // fails without a client certificate, but only after the server has sent its certificate
			_ = conn.Close()
		}
	}
	return all
}
