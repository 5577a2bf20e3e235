package monitoring

import (
	"fmt"
	"net"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// ExporterPeers returns the peers in the packet filter of weir's exporter, or nil if the cluster needs no filter.
// Only the entries of Allow are CIDR blocks, which lets [ReadAllow] tell them from the machines.
func (s Spec) ExporterPeers() (peers []string) {
	if !s.Secured && len(s.Allow) == 0 {
		return nil
	}
	for _, m := range s.Machines {
		peers = append(peers, m.Address)
	}
	for _, entry := range s.Allow {
		if block, ok := systemd.ParseBlock(entry); ok {
			peers = append(peers, block.String())
		}
	}
	return peers
}

// filter returns the packet filter of Prometheus and the node exporter on a machine. The node exporter has one because
// it names connectors, and with them their consumer groups. The filter also drops outgoing packets, so it includes the
// hosts that Prometheus connects to.
func (s Spec) filter(m Machine) systemd.Filter {
	f := systemd.Filter{Component: Component, Peers: s.ExporterPeers()}
	if len(f.Peers) == 0 || !s.isHome(m) || s.Elsewhere {
		return f
	}
	destinations := s.alertmanagers()
	for _, t := range s.Targets {
		destinations = append(destinations, t.Address)
	}
	for _, destination := range destinations {
		if host, _, err := net.SplitHostPort(destination); err == nil && systemd.ValidPeer(host) {
			f.Peers = append(f.Peers, host)
		}
	}
	return f
}

// ReadAllow returns the [Spec.Allow] of the machine with the given files.
func ReadAllow(texts map[string]string) (allow []string) {
	unit, _ := systemd.Read(texts[machine.UnitDir+"/"+MachineUnit]) // an invalid unit has no peers
	for _, peer := range unit.Peers {
		block, ok := systemd.ParseBlock(peer)
		switch {
		case !ok || !strings.Contains(peer, "/"):
		case block.IsSingleIP():
			allow = append(allow, block.Addr().String())
		default:
			allow = append(allow, peer)
		}
	}
	return allow
}

func validateAllow(allow []string, p *problem.List) {
	for i, entry := range allow {
		at := fmt.Sprintf("allow[%d]", i)
		switch block, ok := systemd.ParseBlock(entry); {
		case !ok:
			p.Add(at, `invalid address %q: expected an IP address or a CIDR block, such as "10.0.9.0/24"`, entry)
		case block != block.Masked():
			p.Add(at, "%s is ambiguous; use %s for one host, or %s for the network", entry, block.Addr(), block.Masked())
		}
	}
}
