// Package mirror inspects the two clusters of a mirror: whether it may be created, how far it lags, and whether
// clients can move to the target. It never writes to the source.
//
// An uncompacted log loses records only at its ends, so a comparison can resume from saved pairs of matching offsets. They
// are in a file that the user names rather than in a cache, because a temporary change of cleanup.policy would invalidate
// them unnoticed.
//
// This package is not part of weir's public API.
package mirror

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/login"
	"weir/provision/remote"
)

// ResponseTimeout limits each request to a cluster. The source may be in another region.
const ResponseTimeout = 10 * time.Second

// OpenSource connects to a mirror's source from a worker's machine, with the mirror's credentials. secrets holds the
// secrets' values by name. The caller must close the client.
func OpenSource(ctx context.Context, m connector.Mirror, secrets map[string]string, worker remote.Dialer) (sarama.Client, error) {
	identity, err := identityOf(m, secrets)
	if err != nil {
		return nil, err
	}
	access := adminapi.Access{Client: "weir", Version: sarama.V2_8_0_0, Negotiates: true, Dialer: dialer{worker, identity}, Answer: ResponseTimeout}
	config := access.Config(ctx)
	config.Metadata.Retry.Max = 0
	client, err := sarama.NewClient(m.From.Brokers(), config)
	if err != nil {
		return nil, fmt.Errorf("cannot connect to the source %s: %s", m.From.Bootstrap, adminapi.Humanize(err.Error()))
	}
	return client, nil
}

func identityOf(m connector.Mirror, secrets map[string]string) (id login.Identity, err error) {
	s := m.From
	id.Plain = !s.Encrypted()
	id.Password = adminapi.Login{User: s.User, Password: secrets[s.Password], Mechanism: s.SASLMechanism()}
	if algorithm, set := m.Config["source.cluster.ssl.endpoint.identification.algorithm"]; set && algorithm == "" {
		id.SkipHostnameVerification = true
	}
	if s.CACertificate != "" {
		id.RootCAs = x509.NewCertPool()
		id.RootCAs.AppendCertsFromPEM([]byte(s.CACertificate))
	}
	if s.Certificate != "" {
		text := []byte(secrets[s.Certificate])
		if id.Certificate, err = tls.X509KeyPair(text, text); err != nil {
			return id, fmt.Errorf("secret %s must hold a certificate and its private key in PEM format: %w", s.Certificate, err)
		}
	}
	return id, nil
}

// dialer opens authenticated connections.
type dialer struct {
	from     remote.Dialer
	identity login.Identity
}

func (d dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := d.from.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return d.identity.Authenticate(ctx, conn, host)
}

// metadata returns the cluster's metadata, with topic ids if the brokers have them.
func metadata(client sarama.Client) (*sarama.MetadataResponse, error) {
	b := client.LeastLoadedBroker()
	if b == nil {
		return nil, sarama.ErrOutOfBrokers
	}
	response, err := b.GetMetadata(&sarama.MetadataRequest{Version: 10})
	if err != nil {
		return nil, fmt.Errorf("request metadata from %s: %w", b.Addr(), err)
	}
	return response, nil
}

// clusterID returns the ID that a cluster's brokers report.
func clusterID(client sarama.Client) (string, error) {
	response, err := metadata(client)
	if err != nil {
		return "", err
	}
	if response.ClusterID == nil {
		return "", errors.New("the brokers report no cluster id")
	}
	return *response.ClusterID, nil
}
