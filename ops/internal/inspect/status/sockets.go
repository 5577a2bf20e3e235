package status

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"weir/provision/inventory"
	"weir/provision/remote"
)

// Network describes where a machine listens, and what the addresses of its Kafka nodes mean on that machine.
type Network struct {
	// Sockets holds the listening TCP sockets, and Own the addresses of the interfaces.
	Sockets []netip.AddrPort
	Own     []netip.Addr
	// Resolved holds the addresses of each host name that the machine could resolve.
	Resolved map[string][]netip.Addr
}

// Misbinding is a port that is bound to one address, although clients connect to another one of the same machine.
type Misbinding struct{ Bound, Wanted netip.Addr }

// Misbound reports whether host is one of the machine's own addresses, and the port is bound only to others. That
// excludes NAT, where host is not on any interface.
func (n Network) Misbound(host string, port int) (Misbinding, bool) {
	wanted := n.Resolved[host]
	if ip, err := netip.ParseAddr(host); err == nil {
		wanted = []netip.Addr{ip.Unmap()}
	}
	var found Misbinding
	for _, socket := range n.Sockets {
		if int(socket.Port()) != port {
			continue
		}
		if socket.Addr().IsUnspecified() || slices.Contains(wanted, socket.Addr()) {
			return Misbinding{}, false
		}
		found.Bound = socket.Addr()
	}
	own := slices.IndexFunc(wanted, func(ip netip.Addr) bool { return !ip.IsLoopback() && slices.Contains(n.Own, ip) })
	if own < 0 || !found.Bound.IsValid() {
		return Misbinding{}, false
	}
	found.Wanted = wanted[own]
	return found, true
}

// nodeHosts returns the hosts at which the Kafka nodes on a machine are advertised.
func nodeHosts(c inventory.Cluster, machine string) []string {
	m, err := c.Machine(machine)
	if err != nil || c.Kafka == nil {
		return nil
	}
	_, hasBroker := c.Kafka.Brokers[machine]
	if !hasBroker && !c.Kafka.Controllers.Has(machine) {
		return nil
	}
	hosts := []string{m.Address}
	for _, l := range c.Kafka.ExternalListeners {
		if host, _, err := net.SplitHostPort(l.Advertised[machine]); err == nil {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// networkFunctions gives a lookup one second, so that an unresponsive name server does not fail the probe. Each
// lookup prints its lines in one write, because several run at the same time.
const networkFunctions = `own_addresses() { ip -o address show | awk 'NR <= 1000 { print "own\t" $4 }'; }
resolve() {
  timeout 1 getent ahosts "$1" | awk -v name="$1" '!seen[$1]++ && n++ < 10 { print "resolves\t" name "\t" $1 }'
}
`

// networkScript prints the machine's addresses, and those of the hosts that are names.
func networkScript(hosts []string) string {
	if len(hosts) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString(networkFunctions + "own_addresses 2>/dev/null\n")
	for _, host := range hosts {
		if _, err := netip.ParseAddr(host); err != nil {
			fmt.Fprintf(&b, "resolve %s 2>/dev/null &\n", remote.Quote(host))
		}
	}
	b.WriteString("wait\n")
	return b.String()
}

// addSocket parses the fields "port address" from /proc/net/tcp or tcp6.
func (m *Machine) addSocket(f []string) {
	port, err := strconv.ParseUint(f[0], 16, 16)
	if err != nil {
		return
	}
	m.Ports[int(port)] = true
	if ip, ok := parseKernelAddress(f[len(f)-1]); ok {
		m.Network.Sockets = append(m.Network.Sockets, netip.AddrPortFrom(ip, uint16(port)))
	}
}

// parseKernelAddress parses 32-bit words in the machine's byte order, which is little-endian on amd64 and arm64.
func parseKernelAddress(text string) (netip.Addr, bool) {
	words, err := hex.DecodeString(text)
	if err != nil || len(words)%4 != 0 {
		return netip.Addr{}, false
	}
	var octets []byte
	for word := range slices.Chunk(words, 4) {
		octets = binary.LittleEndian.AppendUint32(octets, binary.BigEndian.Uint32(word))
	}
	ip, ok := netip.AddrFromSlice(octets)
	return ip.Unmap(), ok
}

// addOwn parses the address of an interface, which may have a prefix length.
func (n *Network) addOwn(text string) {
	text, _, _ = strings.Cut(text, "/")
	if ip, err := netip.ParseAddr(text); err == nil {
		n.Own = append(n.Own, ip.WithZone(""))
	}
}

func (n *Network) addResolved(name, text string) {
	ip, err := netip.ParseAddr(text)
	if err != nil {
		return
	}
	if n.Resolved == nil {
		n.Resolved = map[string][]netip.Addr{}
	}
	n.Resolved[name] = append(n.Resolved[name], ip.Unmap().WithZone(""))
}
