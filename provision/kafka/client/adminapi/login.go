package adminapi

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/timeout"
)

// Login holds a user's SASL/SCRAM credentials.
type Login struct {
	User, Password string
	// Mechanism is SCRAM-SHA-512 or SCRAM-SHA-256.
	Mechanism string
	// Authority is the PEM-encoded CA certificate used to verify the brokers.
	Authority string
}

// ErrWrongPassword is returned when the broker rejects the credentials. The broker does not reveal whether the
// username or the password was wrong.
var ErrWrongPassword = errors.New("invalid username or password")

// LogIn verifies the credentials by authenticating to the SASL listener at address (host:port) and
// disconnecting.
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

// Apply configures a sarama client to use TLS and these credentials.
func (l Login) Apply(c *sarama.Config) error {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(l.Authority)) {
		return errors.New("the cluster's CA certificate is missing or invalid")
	}
	if !rawrequest.IsSCRAM(l.Mechanism) {
		return fmt.Errorf("unsupported SCRAM mechanism %q", l.Mechanism)
	}
	c.Net.TLS.Enable, c.Net.TLS.Config = true, &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	rawrequest.UseSASL(c, l.Mechanism, l.User, l.Password)
	return nil
}
