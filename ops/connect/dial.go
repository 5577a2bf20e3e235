package connect

import (
	"context"
	"net"
	"time"

	"weir/provision/remote"
	"weir/provision/timeout"
)

// dialTimeout bounds one connection, whichever way it goes: one second for the
// direct try, the rest for the way through SSH.
const dialTimeout = 5 * time.Second

// DialContext connects to host:port, from here where that works and else
// through the SSH connection of the machine that has this address. The error
// tells what was tried and how each way failed.
func (s *Session) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := timeout.Limit(ctx, dialTimeout)
	defer cancel()
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if conn, err := s.dialTLS(ctx, network, address); conn != nil || err != nil {
		return conn, err
	}
	return s.dialerFor(host).DialContext(ctx, network, address)
}

// reach returns the ways to a host, the same ones each time: they remember
// which of them worked.
func (s *Session) dialerFor(host string) *remote.Reach {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dialers[host] == nil {
		s.dialers[host] = remote.Via(s.opts.Direct, s.tunnels(host)...)
	}
	return s.dialers[host]
}

// vias returns the machines through which host may be reached. That is the machine with this
// address: through another one, a dead machine would cost its callers a second wait. If no
// machine is known to have the address (an advertised name, for example), it is all of them. If
// a person named a machine, it is that one.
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

// OnMachine dials from a machine and runs scripts there. The machine is connected when that is needed.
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

// noDirect refuses the direct way.
type noDirect struct{}

func (noDirect) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errOnlySSH
}

// Machine returns the machine's name.
func (d OnMachine) Machine() string { return d.machine }

// Run runs a script there.
func (d OnMachine) Run(ctx context.Context, script remote.Script) (remote.Result, error) {
	return d.session.Run(ctx, d.machine, script)
}

// On returns a machine by its name.
func (s *Session) On(machine string) OnMachine { return OnMachine{s, machine} }
