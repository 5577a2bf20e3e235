package connect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/broker/login"
)

// Stranger connects to brokers as somebody who is not their operator.
type ExternalClient struct {
	session *Session
	// TLS says whether the connection is encrypted.
	TLS bool
	// Certificate is the one to log in with; nil is none.
	Certificate *tls.Certificate
}

// ErrNotReached says that there was no connection, so that nobody could refuse it.
var ErrNotReached = errors.New("not reached")

// Stranger returns a client that has this certificate, or none.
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
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if x.session.tls != nil {
		config.RootCAs = x.session.tls.RootCAs
	}
	if x.Certificate != nil { // also where the broker asks for those of others
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return x.Certificate, nil }
	}
	return login.Secure(ctx, conn, host, config)
}

// Enters asks the broker at an address for the cluster's topics. The error says why it did not answer.
func (x ExternalClient) Probe(ctx context.Context, address string) error {
	access := x.session.access()
	access.Dialer = x
	config := access.Config(ctx)
	_, err := broker.WithConn(ctx, config, address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(config.Version, nil))
	})
	return err
}
