package preflight

import (
	"net/netip"
	"slices"

	"weir/provision/host"
)

// checkNames verifies that each listen address belongs to its machine, that host names resolve on every
// machine, and that no two declared machines are the same host.
func checkNames(seen []observation, r *Result) {
	seen = reachable(seen)
	for i, s := range seen {
		s.checkAddresses(r)
		for _, other := range seen[:i] {
			if s.isAt(other.Address) || other.isAt(s.Address) {
				r.refuse(s, "same host as machine "+other.name()+": it has both "+s.Address+" and "+other.Address,
					"a separate host for each machine", "correct the address of one of the two machines in the stack file")
			}
		}
	}
}

// isAt reports whether address belongs to the machine. Loopback and link-local addresses are ignored, because
// every machine has them.
func (s observation) isAt(address string) bool {
	ip, err := netip.ParseAddr(address)
	return err == nil && !ip.IsLoopback() && !ip.IsLinkLocalUnicast() && s.owns(ip.Unmap())
}

func (s observation) checkAddresses(r *Result) {
	for _, name := range s.names() {
		if len(s.probe.names[name]) == 0 {
			r.refuse(s, "cannot resolve "+name, "a resolvable host name", "add the name to DNS, or to /etc/hosts on every machine")
		}
	}
	for _, address := range s.listen() {
		s.checkListenAddress(address, r)
	}
}

// checkListenAddress verifies that services can listen on address. It rejects a name that resolves to a
// loopback address, such as the 127.0.1.1 that the Debian installer assigns to the host name, because other
// machines could not reach a service there.
func (s observation) checkListenAddress(address string, r *Result) {
	ips := s.probe.names[address]
	if ip, err := netip.ParseAddr(address); err == nil {
		ips = []netip.Addr{ip.Unmap()}
	}
	switch {
	case len(ips) > 0 && ips[0].Is6() && len(s.probe.addresses) > 0 && !slices.ContainsFunc(s.probe.addresses, netip.Addr.Is6):
		r.refuse(s, "IPv6 is disabled, but services are configured to listen on "+address, "an address assigned to the machine", "enable IPv6 (sysctl net.ipv6.conf.all.disable_ipv6=0), or use an IPv4 address in the stack file (0.0.0.0 for all interfaces)")
	case len(ips) == 0 || ips[0].IsUnspecified():
	case ips[0].IsLoopback() && !s.isLocalOnly():
		r.refuse(s, address+" resolves to the loopback address "+ips[0].String()+" on the machine", "an address that other machines can reach", "correct /etc/hosts on the machine; otherwise services would listen only on loopback")
	case len(s.probe.addresses) > 0 && !slices.ContainsFunc(ips, s.owns):
		r.refuse(s, address+" is not one of the machine's addresses ("+join(s.ownAddresses())+")", "a local address that services can listen on", s.addressHint())
	case address == s.Address && s.Host.Address != address:
		r.note(s, "%s is a local address, and the sshAddress is %s", address, s.Host.Address)
	default:
		r.note(s, "%s is a local address", address)
	}
}

// isLocalOnly reports whether the machine's address is a loopback address, meaning that no other machine
// connects to it.
func (s observation) isLocalOnly() bool {
	ip, err := netip.ParseAddr(s.Address)
	return err == nil && ip.IsLoopback()
}

func (s observation) owns(ip netip.Addr) bool {
	return slices.ContainsFunc(s.probe.addresses, func(own netip.Addr) bool { return own.WithZone("") == ip.WithZone("") })
}

// ownAddresses lists the addresses at which other hosts could reach the machine.
func (s observation) ownAddresses() []string {
	var all []string
	for _, ip := range s.probe.addresses {
		if !ip.IsLoopback() && !ip.IsLinkLocalUnicast() {
			all = append(all, ip.String())
		}
	}
	return all
}

// addressHint returns the fix for an address that is not the machine's. It keeps the address with which SSH has just worked.
func (s observation) addressHint() string {
	fix := "in the machine's entry in the stack file, set address to the one that the other machines can reach"
	if own := s.ownAddresses(); len(own) == 1 {
		fix = "in the machine's entry in the stack file, set address: " + own[0]
	}
	if s.installed(host.Component) {
		fix = "add the address to the machine's network configuration; if it has changed permanently, then " + fix
	}
	return fix + ", with sshAddress: " + s.Host.Address + " (docs/ssh.md#machines-behind-nat)"
}
