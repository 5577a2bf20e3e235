package rawrequest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
)

// PeerCertificate returns the certificate that the TLS server on conn presents, without verifying it, and closes conn.
//
// It disconnects in the middle of the handshake, which Kafka treats as a lost connection. A listener that requires a client
// certificate would count a completed handshake as a failed authentication, and every listener counts a TLS alert as one.
func PeerCertificate(ctx context.Context, conn net.Conn) (leaf *x509.Certificate, err error) {
	defer conn.Close()
	err = tls.Client(conn, &tls.Config{
		InsecureSkipVerify: true, // no data is sent, and expired certificates must be readable too
		MinVersion:         tls.VersionTLS12,
		VerifyConnection: func(s tls.ConnectionState) error {
			leaf = s.PeerCertificates[0]
			_ = conn.Close() // before crypto/tls sends an alert for the error
			return net.ErrClosed
		},
	}).HandshakeContext(ctx)
	if leaf != nil {
		return leaf, nil
	}
	return nil, err
}
