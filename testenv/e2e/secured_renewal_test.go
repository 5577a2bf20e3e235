package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"testing"
)

// testRenewal renews the brokers' keys and certificates and checks that they take effect without a restart.
func (c securedCluster) testRenewal(t *testing.T) {
	before, ran := c.servedCerts(t), c.mainPIDs(t, kafkaUnit)
	wantNone(t, c.mustOps(t, 0, "certificate", "--renew", "--yes", "--slow", busyHost).all(), "old certificate")
	for address, certificate := range c.servedCerts(t) {
		if certificate == before[address] {
			t.Errorf("%s: got the same certificate, want a new one", address)
		}
	}
	if now := c.mainPIDs(t, kafkaUnit); !slices.Equal(now, ran) {
		t.Errorf("after the renewal: got PIDs %v, want %v", now, ran)
	}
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
