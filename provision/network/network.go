// Package network owns the connections of one command, or of one provider process: the SSH connections to the
// machines, the routes to their ports, the idle connections to Kafka, and the measured round-trip time. The plan, the
// update, the verification and the run history borrow them, so the command logs in to each machine once.
//
// This package is not part of weir's public API.
package network

import (
	"context"
	"net"
	"time"

	"weir/provision/kafka/client/idle"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// Network holds the connections. It is safe for concurrent use. Create it with [New].
type Network struct {
	// Routes remembers which addresses need a tunnel.
	remote.Routes

	pool     *remote.Pool
	brokers  *idle.Pool
	distance *timeout.Distance
	// fake replaces all three in tests.
	fake Transport
}

// New returns a network without connections. The caller must close it.
func New() *Network {
	return &Network{pool: remote.NewPool(), brokers: new(idle.Pool), distance: new(timeout.Distance)}
}

// Transport reaches machines, and dials from this host.
type Transport interface {
	remote.Machines
	remote.Dialer
}

// Over returns a network for tests, which opens every connection through t and measures nothing.
func Over(t Transport) *Network { return &Network{fake: t} }

// Close closes all connections.
func (n *Network) Close() error {
	if n.fake != nil {
		return nil
	}
	n.brokers.Close()
	return n.pool.Close()
}

// WithDistance returns a context in which connections measure the round-trip time, and timeouts follow it.
func (n *Network) WithDistance(ctx context.Context) context.Context {
	return timeout.WithDistance(ctx, n.distance)
}

// Machines returns the SSH connections. opts apply to the connections that the result has to open.
func (n *Network) Machines(opts ...remote.Option) remote.Machines {
	if n.fake != nil {
		return n.fake
	}
	return n.Pool(opts...)
}

// Pool is like Machines, for a caller that needs a terminal.
func (n *Network) Pool(opts ...remote.Option) *remote.Pool { return n.pool.With(opts...) }

// Direct returns the dialer for connections from this host.
func (n *Network) Direct() remote.Dialer {
	if n.fake != nil {
		return n.fake
	}
	return measuringDialer{}
}

// DirectTo is like Direct, but fails at once for the containers among hosts that cannot be reached. See
// [remote.WithContainerCheck] for containerState.
func (n *Network) DirectTo(hosts []remote.Host, containerState func(context.Context, string) string) remote.Dialer {
	if n.fake != nil {
		return n.fake
	}
	return remote.Direct(remote.WithContainerCheck(n.Direct(), containerState), nil, hosts...)
}

// measuringDialer measures the distance for a command that needs no SSH connection.
type measuringDialer struct{}

func (measuringDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	started := time.Now()
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(address) // the dialer has parsed it
	timeout.Observe(ctx, host, time.Since(started))
	return conn, nil
}

// The scopes of idle connections. Two dialers with the same scope must open equivalent connections to an address.
const (
	// Plaintext connections are neither encrypted nor authenticated.
	Plaintext = "plaintext"
	// Operator connections use the brokers' own credentials, on the listeners that accept them.
	Operator = "operator"
)

// Brokers returns a dialer whose connections to Kafka come from the idle ones of a scope, and otherwise from d.
func (n *Network) Brokers(d remote.Dialer, scope string) idle.Dialer {
	return idle.Dialer{Dialer: d, Pool: n.brokers, Scope: scope}
}
