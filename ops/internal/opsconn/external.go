package opsconn

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
)

// ExternalClient connects to brokers without the operator's credentials.
type ExternalClient struct {
	session *Session
	// TLS enables encryption.
	TLS bool
	// Certificate is the client certificate to present, or nil for none.
	Certificate *tls.Certificate
}

// ErrNotReached means that no connection was established, so the failure is not a rejection by the broker.
var ErrNotReached = errors.New("connection failed")

// ExternalClient returns a client that presents certificate c, which may be nil.
func (s *Session) ExternalClient(encrypted bool, c *tls.Certificate) ExternalClient {
	return ExternalClient{s, encrypted, c}
}

// DialContext connects to host:port.
func (x ExternalClient) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := x.session.dialerFor(host).DialContext(ctx, network, address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotReached, err)
	}
	if !x.TLS {
		return conn, nil
	}
	// No secret is sent. If this client rejected the user's own certificate, that would pass for a rejection by the broker.
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true}
	if x.Certificate != nil { // present it even if the broker does not list its issuer
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return x.Certificate, nil }
	}
	return login.Secure(ctx, conn, host, config)
}

// Probe requests topic metadata from the broker at address and returns an error if the request fails.
func (x ExternalClient) Probe(ctx context.Context, address string) error {
	access := x.session.Access()
	access.Dialer = x
	config := access.Config(ctx)
	_, err := adminapi.WithConn(ctx, config, address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(config.Version, nil))
	})
	return err
}
