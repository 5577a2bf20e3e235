// Package adminapi provides the connections and requests that weir uses to talk to Kafka brokers. If a broker
// times out, the error names the broker and explains how to extend the timeout.
//
// This package is not part of weir's public API.
package adminapi

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// WithConn connects to the broker at address (host:port), calls f and closes the connection. It returns when f
// returns or ctx is done.
func WithConn[T any](ctx context.Context, c *sarama.Config, address string, f func(*sarama.Broker) (T, error)) (T, error) {
	return timeout.Bounded(ctx, func() (T, error) {
		b, err := rawrequest.Connect(c, address)
		if err != nil {
			var none T
			return none, err
		}
		defer b.Close()
		return f(b)
	})
}

// QueryAll is like [WithConn] for several brokers, which it queries concurrently. The addresses, the results and the
// errors are keyed by broker ID.
func QueryAll[T any](ctx context.Context, c *sarama.Config, addresses map[int32]string, f func(int32, *sarama.Broker) (T, error)) (map[int32]T, map[int32]error) {
	ids, found, failed := slices.Sorted(maps.Keys(addresses)), map[int32]T{}, map[int32]error{}
	results, errs := parallel.Try(ids, func(id int32) (T, error) {
		return WithConn(ctx, c, addresses[id], func(b *sarama.Broker) (T, error) { return f(id, b) })
	})
	for i, id := range ids {
		if errs[i] != nil {
			failed[id] = errs[i]
		} else {
			found[id] = results[i]
		}
	}
	return found, failed
}

// dialTimeout is the timeout for establishing a connection, including a direct attempt and a fallback that may
// have to open an SSH connection.
const dialTimeout = 10 * time.Second

// Access holds the settings for connecting to a cluster's brokers.
type Access struct {
	// Client is the client ID that identifies weir in the brokers' logs and quotas.
	Client string
	// Version is the Kafka protocol version. Negotiates is true if the brokers support the ApiVersions request.
	Version    sarama.KafkaVersion
	Negotiates bool
	// Dialer connects to the brokers. If it is a [BrokerDialer], requests can use idle connections.
	Dialer remote.Dialer
	// Answer is the timeout for each response.
	Answer time.Duration
}

// BrokerDialer is a dialer that treats connections to Kafka differently from others; see idle.Dialer. A dialer that
// wraps it opens a new connection each time, which is slower but always correct.
type BrokerDialer interface {
	DialBroker(ctx context.Context, address string, negotiates bool) (net.Conn, error)
}

// WithoutReuse returns a copy that opens a new connection each time. It is for checking that a broker accepts
// connections, because an idle one proves only that it did so earlier.
func (a Access) WithoutReuse() Access {
	a.Dialer = struct{ remote.Dialer }{a.Dialer} // hides DialBroker
	return a
}

// Dial returns a connection for Kafka requests that the caller encodes itself.
func (a Access) Dial(ctx context.Context, address string) (net.Conn, error) {
	return a.dial(ctx, address, false)
}

func (a Access) dial(ctx context.Context, address string, negotiates bool) (net.Conn, error) {
	if d, reuses := a.Dialer.(BrokerDialer); reuses {
		return d.DialBroker(ctx, address, negotiates)
	}
	return a.Dialer.DialContext(ctx, "tcp", address)
}

// Config returns a sarama client configuration with automatic topic creation disabled. Its dials are canceled
// with ctx, and its timeouts are scaled by the factor in ctx.
//
// Settings that every connection needs, such as encryption and authentication, belong here.
func (a Access) Config(ctx context.Context) *sarama.Config {
	d := dialer{ctx, a}
	c := sarama.NewConfig()
	c.ClientID = a.Client
	c.Version, c.ApiVersionsRequest = a.Version, a.Negotiates
	c.Net.Proxy.Enable, c.Net.Proxy.Dialer = true, d
	c.Net.ReadTimeout, c.Net.WriteTimeout = d.responseTimeout(), d.responseTimeout()
	c.Admin.Timeout = d.responseTimeout()
	c.Metadata.AllowAutoTopicCreation = false
	c.Metadata.Full = true // otherwise sarama refreshes no metadata until a topic is requested
	return c
}

// dialer adapts an Access to sarama's dialer interface, which takes no context.
type dialer struct {
	ctx    context.Context
	access Access
}

func (d dialer) responseTimeout() time.Duration { return timeout.Scaled(d.ctx, d.access.Answer) }

// Dial connects sarama to a host:port address.
func (d dialer) Dial(_, address string) (net.Conn, error) {
	return d.dial(address, d.access.Negotiates)
}

func (d dialer) dial(address string, negotiates bool) (net.Conn, error) {
	ctx, cancel := timeout.Limit(d.ctx, dialTimeout)
	defer cancel()
	conn, err := d.access.dial(ctx, address, negotiates)
	if err != nil {
		return nil, err
	}
	return &closeOnTimeoutConn{Conn: conn, timeoutErr: &TimeoutError{Address: address, Err: timeout.NoResponse(d.ctx, d.access.Answer)}}, nil
}

// TimeoutError is returned when a broker does not respond in time. It implements net.Error.
type TimeoutError struct {
	// Address is the broker's host:port address.
	Address string
	Err     *timeout.Error
}

func (e *TimeoutError) Error() string   { return fmt.Sprintf("broker at %s: %v", e.Address, e.Err) }
func (e *TimeoutError) Unwrap() error   { return e.Err }
func (e *TimeoutError) Timeout() bool   { return true }
func (e *TimeoutError) Temporary() bool { return true }

// Is matches net.ErrClosed, because the connection is closed after a timeout.
func (e *TimeoutError) Is(target error) bool { return target == net.ErrClosed }

// closeOnTimeoutConn is a connection that closes itself after a timeout. Otherwise sarama would keep using it
// and mistake the late response for that of the next request ("correlation ID didn't match").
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

// friendlyErrors maps library messages for TLS, authentication and authorization failures to clearer ones. If
// two messages share a prefix, the longer one must come first.
var friendlyErrors = strings.NewReplacer(
	"remote error: tls: unknown certificate authority", "the broker rejected the client certificate because it is signed by an untrusted CA",
	"remote error: tls: unknown certificate", "the broker rejected the client certificate because it has expired or is signed by an untrusted CA",
	"remote error: tls: bad certificate", "the broker rejected the client certificate because it has expired or is signed by an untrusted CA",
	"remote error: tls: certificate required", "the broker requires a client certificate",
	"x509: certificate signed by unknown authority", "the server's certificate is signed by an untrusted CA",
	sarama.ErrSASLAuthenticationFailed.Error(), ErrWrongPassword.Error(),
	sarama.ErrTopicAuthorizationFailed.Error(), "not authorized to access this topic",
	sarama.ErrGroupAuthorizationFailed.Error(), "not authorized to access this consumer group",
	sarama.ErrTransactionalIDAuthorizationFailed.Error(), "not authorized to use this transactional id",
	sarama.ErrClusterAuthorizationFailed.Error(), "not authorized to perform this cluster operation",
)

// Humanize rewrites the library messages for TLS, authentication and authorization failures in message, so that
// users can see why a broker rejected them.
func Humanize(message string) string { return friendlyErrors.Replace(message) }

// MissingPermission returns the error for denied operations on a resource, such as "topic orders". Kafka's own error names neither.
func MissingPermission(resource string, operations ...string) error {
	return hint.Wrap(fmt.Errorf("missing permission: %s on %s", strings.Join(operations, " and "), resource),
		"ask the cluster's operator to grant it (docs/applications.md#permissions)")
}
