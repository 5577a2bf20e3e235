package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote/timeout"
)

// directTimeout limits a direct connection attempt. An address on the same network responds within
// milliseconds, while one behind a firewall never does.
const directTimeout = time.Second

// FallbackDialer dials cluster addresses directly if possible, and otherwise through SSH tunnels to the machines. It
// remembers which route worked for each address. It is safe for concurrent use.
type FallbackDialer struct {
	routes []Dialer

	mu     sync.Mutex
	worked map[string]int // maps an address to the index of the route that last worked
}

var _ Dialer = (*FallbackDialer)(nil)

// Via returns a Reach that tries direct first, for at most one second per address, and then all of through
// concurrently. Passing several machines keeps the cluster reachable if one of them is down.
func Via(direct Dialer, through ...Dialer) *FallbackDialer {
	routes := append([]Dialer{shortDialer{direct}}, through...)
	return &FallbackDialer{routes: routes, worked: make(map[string]int)}
}

// DialContext connects to address. It tries the route that worked last, then a direct connection, and then all
// machines concurrently, so that machines that are down add no delay. Errors are of type *NoRouteError.
func (r *FallbackDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	var failed []error
	for _, routes := range r.order(address) {
		conn, route, errs := r.first(ctx, network, address, routes)
		if errs == nil {
			r.remember(address, route)
			return conn, nil
		}
		failed = append(failed, errs...)
		if ctx.Err() != nil || slices.ContainsFunc(errs, absent) {
			break
		}
	}
	if len(failed) > 1 {
		failed = slices.DeleteFunc(failed, func(err error) bool { return errors.Is(err, errNotPublished) })
	}
	if slices.ContainsFunc(failed, refusedByTarget) { // the host has responded, so a longer timeout would not help
		failed = slices.DeleteFunc(failed, timedOut)
	}
	return nil, &NoRouteError{Address: address, Err: errors.Join(failed...)}
}

// order returns the route indexes in the groups in which they are tried: the route that worked last, the direct
// route, and then all others.
func (r *FallbackDialer) order(address string) [][]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.worked[address]
	var others []int
	for i := 1; i < len(r.routes); i++ {
		if i != last {
			others = append(others, i)
		}
	}
	groups := [][]int{{last}}
	if last != 0 {
		groups = append(groups, []int{0})
	}
	if len(others) > 0 {
		groups = append(groups, others)
	}
	return groups
}

// first dials all ways concurrently and keeps the first connection. If all fail, it returns their errors.
func (r *FallbackDialer) first(ctx context.Context, network, address string, routes []int) (net.Conn, int, []error) {
	type dialResult struct {
		conn  net.Conn
		route int
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan dialResult, len(routes))
	for _, route := range routes {
		go func() {
			conn, err := r.routes[route].DialContext(ctx, network, address)
			results <- dialResult{conn, route, err}
		}()
	}
	failed := make([]error, len(r.routes))
	for i := range routes {
		a := <-results
		if a.err != nil {
			failed[a.route] = a.err
			continue
		}
		go func() { // close the connections that lose the race
			for range len(routes) - i - 1 {
				if late := <-results; late.err == nil {
					_ = late.conn.Close()
				}
			}
		}()
		return a.conn, a.route, nil
	}
	return nil, 0, slices.DeleteFunc(failed, func(err error) bool { return err == nil })
}

// Tunneled reports whether the last connection to address went through a machine.
func (r *FallbackDialer) Tunneled(address string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.worked[address] != 0
}

func (r *FallbackDialer) remember(address string, route int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.worked[address] = route
}

// shortDialer limits each dial to directTimeout.
type shortDialer struct{ Dialer }

func (d shortDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := timeout.Limit(ctx, directTimeout)
	defer cancel()
	conn, err := d.Dialer.DialContext(ctx, network, address)
	return conn, timeout.Cause(ctx, err)
}

// DialContext opens a TCP connection from the machine to address, tunneled through the SSH connection. address
// is a host:port as seen from the machine. Unlike the connections from x/crypto, the result supports deadlines,
// which Kafka clients need. It does not support half-close. ctx applies only to dialing.
//
// If the target refuses the connection, the error is a *net.OpError that wraps an *ssh.OpenChannelError. If the
// SSH connection is broken, it is a *ConnectError.
func (c *Client) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if err := c.Err(); err != nil {
		return nil, c.connectError(err)
	}
	channel, err := c.ssh.DialContext(ctx, network, address)
	if err == nil {
		return forward(channel, address), nil
	}
	err = timeout.Cause(ctx, c.cause(err))
	if lost := c.Err(); lost != nil {
		return nil, c.connectError(lost)
	}
	if ForwardingDenied(err) {
		err = fmt.Errorf("%w; TCP forwarding is disabled, %s", err, AllowForwarding)
	}
	return nil, &net.OpError{
		Op: "dial", Net: network, Addr: forwardAddr(address),
		Err: fmt.Errorf("via machine %s: %w", c.Machine(), err),
	}
}

// Refused reports whether err is a refused connection, whether it was dialed directly or through a machine.
func Refused(err error) bool {
	var channelErr *ssh.OpenChannelError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &channelErr) && channelErr.Reason == ssh.ConnectionFailed && strings.Contains(channelErr.Message, "refused")
}

// refusedByTarget is like Refused, but false if it was the SSH connection for a tunnel that was refused.
func refusedByTarget(err error) bool {
	_, tunnel := errors.AsType[*ConnectError](err)
	return !tunnel && Refused(err)
}

func timedOut(err error) bool {
	var slow net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, &slow) && slow.Timeout()
}

// NotListening reports whether a failed dial of a [Reach] shows that no process listens at the
// address: the host refused the connection, or its container is not running. A timeout shows nothing.
func NotListening(err error) bool {
	failed, ok := errors.AsType[*NoRouteError](err)
	if !ok {
		return false
	}
	if _, stopped := errors.AsType[*NoContainerError](err); stopped {
		return true
	}
	routes, joined := failed.Err.(interface{ Unwrap() []error })
	return joined && slices.ContainsFunc(routes.Unwrap(), refusedByTarget)
}

// forwardConn is one end of a pipe whose other end is copied to and from an SSH channel. The pipe adds the
// deadline support that a channel lacks.
type forwardConn struct {
	net.Conn
	remote forwardAddr
}

func forward(channel net.Conn, address string) net.Conn {
	ours, theirs := net.Pipe()
	go func() {
		_, _ = io.Copy(channel, theirs)
		_ = channel.Close()
	}()
	go func() {
		_, _ = io.Copy(theirs, channel)
		_ = theirs.Close()
	}()
	return &forwardConn{Conn: ours, remote: forwardAddr(address)}
}

// RemoteAddr returns the dialed address, as seen from the machine.
func (c *forwardConn) RemoteAddr() net.Addr { return c.remote }

type forwardAddr string

func (forwardAddr) Network() string  { return "tcp" }
func (a forwardAddr) String() string { return string(a) }
