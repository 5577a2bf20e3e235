package testenv

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

//go:embed lease_relay.pl
var relayScript string

// Forward implements Spec.PublishedPort for the machine at an address, on this process's loopback interface, until the lease
// ends. The lease must not be routable. Connections pass through the engine's API to the lease's container, and from there over the
// stack's network, so a machine's faults affect them too.
func (l *Lease) Forward(publishedPort int, address string) error {
	for i, port := range publishedPorts {
		listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", loopback, publishedPort+i))
		if err != nil {
			return fmt.Errorf("forward a port to %s: %w", address, err)
		}
		context.AfterFunc(l.held, func() { _ = listener.Close() })
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				go l.relay(conn, address, port)
			}
		}()
	}
	return nil
}

// relay reports a failure by closing the connection, like Docker's proxy for published ports.
func (l *Lease) relay(conn net.Conn, address string, port int) {
	defer conn.Close()
	stream, err := l.run(l.held, "perl", "-e", relayScript, address, strconv.Itoa(port))
	if err != nil {
		return
	}
	defer stream.Close()
	go func() {
		_, _ = io.Copy(stream.Conn, conn)
		_ = stream.CloseWrite()
	}()
	_, _ = stdcopy.StdCopy(conn, io.Discard, stream.Reader)
}

// joinNetwork moves the lease's container to the stack's network, which did not exist when the container was created.
func (l *Lease) joinNetwork(ctx context.Context) error {
	_, err := l.engine.api.NetworkDisconnect(ctx, network.NetworkNone, client.NetworkDisconnectOptions{Container: l.id})
	if err == nil {
		_, err = l.engine.api.NetworkConnect(ctx, l.Network, client.NetworkConnectOptions{Container: l.id})
	}
	if err != nil {
		return fmt.Errorf("connect container %s to its network: %w", leaseName(l.spec.Stack), err)
	}
	return nil
}
