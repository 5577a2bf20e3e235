package broker

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"weir/provision/timeout"
)

// Login holds what a user needs to log in with a password.
type Login struct {
	User, Password string
	// Mechanism is SCRAM-SHA-512 or SCRAM-SHA-256.
	Mechanism string
	// Authority is the certificate by which brokers are known, in PEM.
	Authority string
}

// ErrWrongPassword says that a broker knows no such user, or none with this password for this
// mechanism. It does not tell which.
var ErrWrongPassword = errors.New("wrong user name or password")

// LogIn logs in to the broker at an address, host:port, that clients with a password use, and hangs up.
func (a Access) LogIn(ctx context.Context, address string, l Login) error {
	ctx, cancel := timeout.Limit(ctx, 2*a.Answer)
	defer cancel()
	c := a.Config(ctx)
	if err := l.Apply(c); err != nil {
		return err
	}
	_, err := WithConn(ctx, c, address, func(*sarama.Broker) (struct{}, error) { return struct{}{}, nil })
	if errors.Is(err, sarama.ErrSASLAuthenticationFailed) {
		err = ErrWrongPassword
	}
	if err != nil {
		return fmt.Errorf("user %s at %s: %w", l.User, address, err)
	}
	return nil
}

// Apply has a client log in so.
func (l Login) Apply(c *sarama.Config) error {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(l.Authority)) {
		return errors.New("the certificate of the cluster's authority is not known")
	}
	hash, known := hashes[l.Mechanism]
	if !known {
		return fmt.Errorf("%q is not a mechanism for passwords", l.Mechanism)
	}
	c.Net.TLS.Enable, c.Net.TLS.Config = true, &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	s := &c.Net.SASL
	s.Enable, s.Handshake, s.Version = true, true, sarama.SASLHandshakeV1
	s.User, s.Password, s.Mechanism = l.User, l.Password, sarama.SASLMechanism(l.Mechanism)
	s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{hash: hash} }
	return nil
}

// conversation is a SCRAM client as sarama wants it.
type conversation struct {
	hash scram.HashGeneratorFcn
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient.
func (c *conversation) Begin(user, password, authorization string) error {
	client, err := c.hash.NewClient(user, password, authorization)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}
