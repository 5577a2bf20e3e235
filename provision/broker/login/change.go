package login

import (
	"context"
	"net"
	"slices"
	"sync"

	"weir/provision/parallel"
	"weir/provision/remote"
)

// Changing connects to the brokers of a cluster that is being closed or opened. Brokers tell only of
// those that have the listener by which they are asked. So all are asked by one that all have.
type TransitionDialer struct {
	Dialer
	// Brokers are the hosts of all brokers.
	Brokers []string
	// Open is the port without TLS, Secured that at which the operator logs in.
	Open, Secured string
	// Controllers are the two ports of controllers, without TLS and with it.
	Controllers [2]string

	mu     sync.Mutex
	chosen string // the port in use; empty before the first connection
	plain  map[net.Conn]bool
}

// Choose looks for the listener that all running brokers have. Connections by another one end: what
// uses them connects again.
func (c *TransitionDialer) Choose(ctx context.Context) {
	missing := parallel.Map(c.Brokers, func(host string) bool { return !c.listens(ctx, host, c.Secured) && c.listens(ctx, host, c.Open) })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.chosen = c.Secured
	if slices.Contains(missing, true) {
		c.chosen = c.Open
		return
	}
	for conn := range c.plain {
		_ = conn.Close()
	}
	c.plain = nil
}

func (c *TransitionDialer) listens(ctx context.Context, host, port string) bool {
	conn, err := c.Dialer.Dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, port))
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

// DialContext connects to a broker by the chosen listener, whichever its address names. Other
// addresses are those of controllers, which have one of two ports as well.
func (c *TransitionDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if port != c.Open && port != c.Secured {
		return c.controller(ctx, network, address)
	}
	if port = c.port(ctx); port == c.Secured {
		return c.Dialer.DialContext(ctx, network, net.JoinHostPort(host, port))
	}
	conn, err := c.Dialer.Dialer.DialContext(ctx, network, net.JoinHostPort(host, port))
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.plain == nil {
		c.plain = map[net.Conn]bool{}
	}
	c.plain[conn] = true
	return conn, nil
}

func (c *TransitionDialer) port(ctx context.Context) string {
	c.mu.Lock()
	chosen := c.chosen
	c.mu.Unlock()
	if chosen == "" {
		c.Choose(ctx)
		return c.port(ctx)
	}
	return chosen
}

// controller connects to a controller at its address, or else by its other listener.
func (c *TransitionDialer) controller(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.Dialer.DialContext(ctx, network, address)
	host, port, _ := net.SplitHostPort(address)
	if i := slices.Index(c.Controllers[:], port); i >= 0 && remote.Refused(err) {
		return c.Dialer.DialContext(ctx, network, net.JoinHostPort(host, c.Controllers[1-i]))
	}
	return conn, err
}

// Unsecured returns the dialer below one of this package, which logs in nowhere; any other is
// returned as it is.
func Unsecured(d remote.Dialer) remote.Dialer {
	switch d := d.(type) {
	case Dialer:
		return d.Dialer
	case *TransitionDialer:
		return d.Dialer.Dialer
	}
	return d
}
