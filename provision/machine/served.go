package machine

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"net"
	"strings"

	"golang.org/x/crypto/ssh"

	"weir/provision/raftcert"
	"weir/provision/remote"
	"weir/provision/servedcert"
	"weir/provision/wire"
)

// OwnCertificates locates a Kafka node that serves certificates which the user renews.
type OwnCertificates struct {
	// Config is the node's properties file, and Address the host of its listeners.
	Config, Address string
}

func observeServed(b *strings.Builder, s State) {
	var nodes []raftcert.Node
	for _, v := range s.Services {
		if v.OwnCertificates != nil {
			nodes = append(nodes, raftcert.Node{Unit: v.Unit, Config: v.OwnCertificates.Config})
		}
	}
	if len(nodes) > 0 {
		b.WriteString("echo @served\n" + servedcert.Script(nodes, false) + "\n")
	}
}

func readServed(_ State, a scriptOutput, o *Observed) error {
	all, err := servedcert.Parse(a["served"])
	for _, l := range all {
		if is := o.Services[l.Unit]; is.Running() && l.Store.Own && l.Store.Replaced {
			is.renewed = append(is.renewed, l)
			o.Services[l.Unit] = is
		}
	}
	return err
}

// probeServed connects to the listeners whose key stores were replaced. One that does not respond causes no restart;
// verify reports it.
func probeServed(ctx context.Context, r remote.Runner, s State, o Observed) {
	tunnel, dials := r.(remote.Dialer)
	for _, v := range s.Services {
		if is := o.Services[v.Unit]; dials && v.OwnCertificates != nil && len(is.renewed) > 0 {
			is.renewed = servedcert.Probe(ctx, handshakeThrough(tunnel), v.OwnCertificates.Address, is.renewed)
			o.Services[v.Unit] = is
		}
	}
}

// handshakeThrough connects from the machine, or directly if its sshd forwards no connections.
func handshakeThrough(tunnel remote.Dialer) servedcert.Handshake {
	return func(ctx context.Context, address string) (*x509.Certificate, error) {
		conn, err := tunnel.DialContext(ctx, "tcp", address)
		if refused, is := errors.AsType[*ssh.OpenChannelError](err); is && refused.Reason == ssh.Prohibited {
			conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
		}
		if err != nil {
			return nil, err
		}
		return wire.PeerCertificate(ctx, conn)
	}
}

// restartReason returns why the node must restart to load a certificate or a trust store, or "".
func (s ObservedService) restartReason() string {
	reason := s.Raft.RestartReason()
	for _, l := range s.renewed {
		reason = cmp.Or(reason, l.RestartReason())
	}
	return reason
}
