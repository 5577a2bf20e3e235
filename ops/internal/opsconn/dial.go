package opsconn

import (
	"context"
	"net"
	"time"

	"weir/provision/inventory"
	"weir/provision/kafka/client/appclient"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// dialTimeout bounds a connection attempt over any route: one second for the direct attempt and the rest for
// the SSH tunnel.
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

// Tunneled reports whether the last connection to host:port needed an SSH tunnel.
func (s *Session) Tunneled(address string) bool {
	host, _, _ := net.SplitHostPort(address) // an invalid address has had no connection
	return s.dialerFor(host).Tunneled(address)
}

// BlockedEndpoints returns the endpoints on a machine that are unreachable because its sshd refuses tunnels.
func (s *Session) BlockedEndpoints(ctx context.Context, machine string) inventory.Endpoints {
	direct := s.opts.Direct
	if s.opts.Via != "" {
		direct = s.On(s.opts.Via)
	}
	return s.Cluster.Endpoints(machine).Blocked(ctx, direct, s.On(machine))
}

// dialerFor returns the dialer for host. Dialers are cached because they remember which route worked.
func (s *Session) dialerFor(host string) *remote.FallbackDialer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dialers[host] == nil {
		s.dialers[host] = remote.Via(s.opts.Direct, s.tunnels(host)...)
	}
	return s.dialers[host]
}

// tunnels returns the machines through which host may be reached. Normally this is only the machine with that
// address, because tunneling to a dead machine through another one would make callers wait for a second
// timeout. If no machine is known to have the address (an advertised name, for example), all machines are
// returned. Options.Via overrides both cases.
func (s *Session) tunnels(host string) []remote.Dialer {
	if s.opts.Via != "" {
		return []remote.Dialer{OnMachine{s, s.opts.Via}}
	}
	var all []remote.Dialer
	for _, m := range s.Cluster.Machines {
		via := OnMachine{s, m.Name}
		if host == m.Address || host == m.Name || host == m.Host.Address {
			return []remote.Dialer{via}
		}
		all = append(all, via)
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
