package login

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"

	"weir/provision/kafka/client/idle"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// TransitionDialer connects to the brokers of a cluster while authentication is being enabled or disabled. A
// metadata response lists only the brokers that have the listener it was requested on, so the dialer uses a
// listener that all brokers have.
type TransitionDialer struct {
	Dialer
	// Brokers lists the hosts of all brokers.
	Brokers []string
	// Open is the plaintext port, and Secured is the port on which the operator authenticates.
	Open, Secured string
	// Controllers holds the controllers' plaintext and TLS ports.
	Controllers [2]string

	mu     sync.Mutex
	chosen string // the port in use, or "" until a broker has been found
	plain  map[net.Conn]bool
}

// SelectListener selects the listener that all running brokers have. When it switches to the secured listener, it
// closes the plaintext connections so that their users reconnect. While no broker runs, each connection selects again.
func (c *TransitionDialer) SelectListener(ctx context.Context) {
	ports := parallel.Map(c.Brokers, func(host string) string {
		for _, port := range []string{c.Secured, c.Open} {
			if c.listens(ctx, host, port) {
				return port
			}
		}
		return ""
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case slices.Contains(ports, c.Open):
		c.chosen = c.Open
		return
	case slices.Contains(ports, c.Secured):
		c.chosen = c.Secured
	default:
		c.chosen = ""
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

// DialContext connects to a broker on the chosen listener, whichever of the two broker ports the address has.
// Any other address is treated as a controller's.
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
	if c.selected() == "" {
		c.SelectListener(ctx)
	}
	return cmp.Or(c.selected(), c.Secured)
}

func (c *TransitionDialer) selected() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.chosen
}

// controller connects to a controller, and tries its other listener if the connection is refused.
func (c *TransitionDialer) controller(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.Dialer.DialContext(ctx, network, address)
	host, port, _ := net.SplitHostPort(address)
	if i := slices.Index(c.Controllers[:], port); i >= 0 && remote.Refused(err) {
		return c.Dialer.DialContext(ctx, network, net.JoinHostPort(host, c.Controllers[1-i]))
	}
	return conn, err
}

// Unsecured returns the plain dialer that underlies one of this package's dialers. Any other dialer is returned
// unchanged.
func Unsecured(d remote.Dialer) remote.Dialer {
	switch d := d.(type) {
	case idle.Dialer:
		return Unsecured(d.Dialer)
	case Dialer:
		return d.Dialer
	case *TransitionDialer:
		return d.Dialer.Dialer
	}
	return d
}
