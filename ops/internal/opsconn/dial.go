package opsconn

import (
	"context"
	"net"
	"time"

	"weir/provision/inventory"
	"weir/provision/kafka/client/appclient"
	"weir/provision/kafka/client/idle"
	"weir/provision/network"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// dialTimeout bounds a connection attempt over any route, including the login for a tunnel.
const dialTimeout = 5 * time.Second

// DialContext connects to host:port directly if possible, and otherwise through the SSH connection of the
// machine with that address. The error lists each route that was tried and why it failed.
func (s *Session) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := timeout.Limit(ctx, dialTimeout)
	defer cancel()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if s.IsClient() {
		return appclient.Dialer{Identity: *s.identity}.DialContext(ctx, network, address)
	}
	if conn, err := s.dialTLS(ctx, network, address); conn != nil || err != nil {
		return conn, err
	}
	return s.dialerFor(host).DialContext(ctx, network, address)
}

// DialBroker is like DialContext for a connection to Kafka, which may be an idle one. See [Session.RequireClusterID].
func (s *Session) DialBroker(ctx context.Context, address string, negotiates bool) (net.Conn, error) {
	if err := s.compareClusterID(ctx, address); err != nil {
		return nil, err
	}
	return s.brokers().DialBroker(ctx, address, negotiates)
}

// brokers returns the dialer for Kafka that does not compare the cluster ID.
func (s *Session) brokers() idle.Dialer {
	if s.IsClient() { // no scope is for an application's credentials
		return idle.Dialer{Dialer: s}
	}
	scope := network.Plaintext
	if k := s.Cluster.Kafka; k != nil && (k.TLS != nil || k.Login != "") {
		scope = network.Operator
	}
	if s.opts.OnlySSH || s.opts.Via != "" {
		scope += " via " + s.opts.Via
	}
	return s.opts.Network.Brokers(s, scope)
}

// From returns a dialer for an address outside the cluster. It connects from this host if it can, and otherwise from a
// machine.
func (s *Session) From(machine string) remote.Dialer {
	return s.routes.Via(s.opts.Direct, s.On(machine))
}

// Tunneled reports whether the last connection to host:port needed an SSH tunnel.
func (s *Session) Tunneled(address string) bool { return s.routes.Tunneled(address) }

// BlockedEndpoints returns the endpoints on a machine that are unreachable because its sshd refuses tunnels.
func (s *Session) BlockedEndpoints(ctx context.Context, machine string) inventory.Endpoints {
	direct := s.opts.Direct
	if s.opts.Via != "" {
		direct = s.On(s.opts.Via)
	}
	return s.Cluster.Endpoints(machine).Blocked(ctx, direct, s.On(machine))
}

// dialerFor returns the dialer for the ports of host.
func (s *Session) dialerFor(host string) remote.Dialer {
	return s.routes.Via(s.opts.Direct, s.tunnels(host)...)
}

// tunnels returns the machines through which host may be reached. Normally this is only the machine with that
// address, because tunneling to a dead machine through another one would make callers wait for a second
// timeout. If no machine is known to have the address (an advertised name, for example), all machines are
// returned. Options.Via overrides both cases.
func (s *Session) tunnels(host string) []remote.Tunnel {
	if s.opts.Via != "" {
		return []remote.Tunnel{OnMachine{s, s.opts.Via}}
	}
	var all, bySSHAddress []remote.Tunnel
	for _, m := range s.Cluster.Machines {
		via := OnMachine{s, m.Name}
		if host == m.Address || host == m.Name {
			return []remote.Tunnel{via}
		}
		if host == m.Host.Address {
			bySSHAddress = append(bySSHAddress, via)
		}
		all = append(all, via)
	}
	if len(bySSHAddress) == 1 { // machines behind forwarded ports can share that address
		return bySSHAddress
	}
	return all
}

// OnMachine dials from a machine and runs scripts on it. It connects to the machine on first use.
type OnMachine struct {
	session *Session
	machine string
}

func (d OnMachine) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := d.session.Machine(ctx, d.machine)
	if err != nil {
		return nil, err
	}
	return conn.DialContext(ctx, network, address)
}

// noDirect is a dialer that refuses all direct connections.
type noDirect struct{}

func (noDirect) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errOnlySSH
}

// Machine returns the machine's name.
func (d OnMachine) Machine() string { return d.machine }

// Run runs a script on the machine.
func (d OnMachine) Run(ctx context.Context, script remote.Script) (remote.Result, error) {
	return d.session.Run(ctx, d.machine, script)
}

// On returns a handle for the named machine.
func (s *Session) On(machine string) OnMachine { return OnMachine{s, machine} }
