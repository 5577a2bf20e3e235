// Package broker is how weir speaks to Kafka's brokers: what every connection to one is
// made with. A broker that does not answer in time is given up, by name, with what to
// type to wait longer.
package broker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/remote"
	"weir/provision/timeout"
)

// Connect opens a connection to the broker at an address, host:port, and waits until it
// is there.
func Connect(c *sarama.Config, address string) (*sarama.Broker, error) {
	b := sarama.NewBroker(address)
	if err := b.Open(c); err != nil {
		return nil, err
	}
	if _, err := b.Connected(); err != nil {
		_ = b.Close() // there is nothing to lose
		return nil, err
	}
	return b, nil
}

// Ask connects to the broker at an address, host:port, and calls f with the connection,
// which ends with it. It returns when f does, or when ctx ends.
func WithConn[T any](ctx context.Context, c *sarama.Config, address string, f func(*sarama.Broker) (T, error)) (T, error) {
	return timeout.Bounded(ctx, func() (T, error) {
		b, err := Connect(c, address)
		if err != nil {
			var none T
			return none, err
		}
		defer b.Close() //nolint:errcheck // it was only asked
		return f(b)
	})
}

// dialLimit bounds one connection, whichever way it goes: a direct try first, and then an
// SSH connection that may have to be made.
const dialTimeout = 10 * time.Second

// Access says how to reach the brokers of a cluster, and which protocol to speak.
type Access struct {
	// Client identifies weir in the brokers' logs and quotas.
	Client string
	// Version is the protocol version; Negotiates says that brokers tell which requests
	// they understand.
	Version    sarama.KafkaVersion
	Negotiates bool
	// Dialer leads to the brokers.
	Dialer remote.Dialer
	// Answer bounds each answer.
	Answer time.Duration
}

// Config returns the settings of a client: no topics are created by asking. The
// connections that it makes end with ctx, whose timeout is theirs.
//
// Whatever else connections are to have, encryption and a login, is set here for all.
func (a Access) Config(ctx context.Context) *sarama.Config {
	d := dialer{ctx, a}
	c := sarama.NewConfig()
	c.ClientID = a.Client
	c.Version, c.ApiVersionsRequest = a.Version, a.Negotiates
	c.Net.Proxy.Enable, c.Net.Proxy.Dialer = true, d
	c.Net.ReadTimeout, c.Net.WriteTimeout = d.responseTimeout(), d.responseTimeout()
	c.Admin.Timeout = d.responseTimeout()
	c.Metadata.AllowAutoTopicCreation = false
	c.Metadata.Full = true // else sarama refreshes nothing before a topic is named
	return c
}

// dialer is an Access as a library without contexts wants a dialer.
type dialer struct {
	ctx    context.Context
	access Access
}

func (d dialer) responseTimeout() time.Duration { return timeout.Of(d.ctx, d.access.Answer) }

// Dial connects to host:port.
func (d dialer) Dial(network, address string) (net.Conn, error) {
	ctx, cancel := timeout.Limit(d.ctx, dialTimeout)
	defer cancel()
	conn, err := d.access.Dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &closeOnTimeoutConn{Conn: conn, timeoutErr: &TimeoutError{Address: address, Err: timeout.Late(d.ctx, d.access.Answer)}}, nil
}

// LateError says that a broker did not answer in time. It is a net.Error.
type TimeoutError struct {
	// Address is host:port.
	Address string
	Err     *timeout.Error
}

func (e *TimeoutError) Error() string   { return fmt.Sprintf("broker at %s: %v", e.Address, e.Err) }
func (e *TimeoutError) Unwrap() error   { return e.Err }
func (e *TimeoutError) Timeout() bool   { return true }
func (e *TimeoutError) Temporary() bool { return true }

// Is says that the connection is closed, too.
func (e *TimeoutError) Is(target error) bool { return target == net.ErrClosed }

// punctual is a connection that an answer ends which did not come in time. Sarama would
// ask on, and take the late answer for that to another question ("correlation ID didn't
// match").
type closeOnTimeoutConn struct {
	net.Conn
	timeoutErr error
}

func (c *closeOnTimeoutConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return n, c.closeIfTimeout(err)
}

func (c *closeOnTimeoutConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	return n, c.closeIfTimeout(err)
}

func (c *closeOnTimeoutConn) closeIfTimeout(err error) error {
	var netErr net.Error
	if errors.As(err, &netErr) && netErr.Timeout() {
		_ = c.Conn.Close()
		return c.timeoutErr
	}
	return err
}

// words has what libraries say where a broker and its client do not let each other in, and what a person
// understands. Among texts that begin alike, the longest comes first.
var friendlyErrors = strings.NewReplacer(
	"remote error: tls: unknown certificate authority", "the broker refuses this certificate, which is of another authority",
	"remote error: tls: unknown certificate", "the broker refuses this certificate, which has expired or is of another authority",
	"remote error: tls: bad certificate", "the broker refuses this certificate, which has expired or is of another authority",
	"remote error: tls: certificate required", "the broker asks for a certificate",
	"x509: certificate signed by unknown authority", "the broker has a certificate of another authority",
	sarama.ErrSASLAuthenticationFailed.Error(), ErrWrongPassword.Error(),
	sarama.ErrTopicAuthorizationFailed.Error(), "not allowed to use this topic",
	sarama.ErrGroupAuthorizationFailed.Error(), "not allowed to use this consumer group",
	sarama.ErrTransactionalIDAuthorizationFailed.Error(), "not allowed to use this transactional id",
	sarama.ErrClusterAuthorizationFailed.Error(), "not allowed to do this in the cluster",
)

// Plain returns a message in which people read why a broker refuses them, and not what a library says of it.
func Humanize(message string) string { return friendlyErrors.Replace(message) }
