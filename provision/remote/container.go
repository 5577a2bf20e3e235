package remote

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
)

// ErrNoNetwork means that a container's network does not exist on this host, so anything that responds at the
// container's address is a different machine.
var ErrNoNetwork = errors.New("the container network does not exist on this host, so its addresses may belong to other machines")

// NoContainerError means that a machine's container is not running.
type NoContainerError struct {
	// State is the state reported by the container engine ("missing", "stopped" or "paused"), or "yet to be
	// made".
	State string
}

func (e *NoContainerError) Error() string { return "container is " + e.State }

// Unpause returns a hint on how to resume a machine's paused container. The command works for any cluster name.
func Unpause(machine string) string {
	return "resume it with: docker unpause $(docker ps -q -f " + Quote("name=-"+machine+"$") + ")"
}

// hint returns the suggested next step. It is a statement, because ops up prints it too.
func (e *NoContainerError) hint(machine string) string {
	if e.State == "paused" {
		return Unpause(machine)
	}
	if e.State == "stopped" {
		return "`ops repair` or `ops up` starts it"
	}
	return "`ops repair` or `ops up` creates and starts it"
}

// WithContainerCheck wraps d so that [Direct] checks whether a container is running before dialing it. state returns a
// [NoContainerError] state, or "" if the container is running or its state is unknown. Without this check,
// telling a missing container from a slow one takes the kernel's 3 s timeout.
func WithContainerCheck(d Dialer, state func(ctx context.Context, address string) string) Dialer {
	return presentDialer{d, state}
}

type presentDialer struct {
	Dialer
	state func(context.Context, string) string
}

// absent reports whether err is caused by a container that is missing or not running. In that case neither
// another route nor a retry can succeed.
func absent(err error) bool {
	_, gone := errors.AsType[*NoContainerError](err)
	return gone || errors.Is(err, ErrNoNetwork)
}

// Networks returns the addresses of this host with their prefixes, like net.InterfaceAddrs.
type Networks func() ([]net.Addr, error)

// reach returns ErrNoNetwork if the container's network does not exist on this host. A container engine assigns
// the first address of each of its networks to the host. Without that address, packets would follow the routing
// table to some other destination.
func (n Networks) reach(address string) error {
	own, err := n()
	if err != nil {
		return err
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(own, func(a net.Addr) bool { return IsGateway(a, ip) }) {
		return nil
	}
	return ErrNoNetwork
}

// IsGateway reports whether own, an interface address of this host, is the first address of a network that
// contains ip.
func IsGateway(own net.Addr, ip netip.Addr) bool {
	network, err := netip.ParsePrefix(own.String())
	return err == nil && network.Contains(ip) && network.Masked().Addr().Next() == network.Addr()
}

// Direct returns a dialer that refuses to dial containers whose network does not exist on this host, except at
// their published SSH port, and otherwise delegates to d. If networks is nil, net.InterfaceAddrs is used.
func Direct(d Dialer, networks Networks, hosts ...Host) Dialer {
	if networks == nil {
		networks = net.InterfaceAddrs
	}
	containers := map[string]Host{}
	for _, h := range hosts {
		if h.Container {
			containers[h.Address] = h
		}
	}
	return directDialer{d, networks, containers}
}

type directDialer struct {
	Dialer
	networks   Networks
	containers map[string]Host
}

func (d directDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address) // the dialer reports an invalid address
	h, isContainer := d.containers[host]
	if !isContainer {
		return d.Dialer.DialContext(ctx, network, address)
	}
	if h.PublishedPort == 0 {
		if err := d.networks.reach(host); err != nil {
			return nil, err
		}
	}
	if known, ok := d.Dialer.(presentDialer); ok {
		if state := known.state(ctx, host); state != "" {
			return nil, &NoContainerError{state}
		}
	}
	switch {
	case h.PublishedPort == 0:
		return d.Dialer.DialContext(ctx, network, address)
	case address == h.hostport():
		return d.Dialer.DialContext(ctx, network, h.published().hostport())
	}
	return nil, errNotPublished
}

var errNotPublished = errors.New("the container does not publish that port")

// published returns the host as an SSH client on this host reaches it.
func (h Host) published() Host {
	if h.PublishedPort != 0 {
		h.HostKeyAlias, h.Address, h.Port = cmp.Or(h.HostKeyAlias, h.Address), "127.0.0.1", h.PublishedPort
	}
	return h
}
