package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote/timeout"
)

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
