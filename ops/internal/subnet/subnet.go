// Package subnet chooses networks for containers that hide no network that this computer reaches.
package subnet

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"weir/ops/exit"
	"weir/provision/remote"
)

// Routing has the networks that this computer reaches.
type Routing struct {
	// Own are this computer's addresses, each with its network.
	Own []net.Addr
	// Routes are the networks that it has a route to; the default one is none.
	Routes []netip.Prefix
	// Declared are the networks of other stacks, whose containers may not be there yet.
	Declared []netip.Prefix
}

// alternatives are networks for containers where the first choice is taken. The third number stays,
// so that two stacks do not meet.
var alternatives = []string{"172.30", "172.22", "10.230", "10.77", "192.168"}

// Choices returns the networks that a stack of containers can get, best first.
func Choices(first netip.Prefix) []netip.Prefix {
	all := []netip.Prefix{first}
	for _, begin := range alternatives {
		p := netip.MustParsePrefix(fmt.Sprintf("%s.%d.0/24", begin, first.Addr().As4()[2]))
		if p != first {
			all = append(all, p)
		}
	}
	return all
}

// Free returns the best choice that hides no network from this computer.
func (r Routing) Free(first netip.Prefix) (netip.Prefix, error) {
	all := Choices(first)
	if i := slices.IndexFunc(all, func(p netip.Prefix) bool { return !r.covers(p) }); i >= 0 {
		return all[i], nil
	}
	return netip.Prefix{}, exit.Usage(fmt.Errorf("each network that containers would be given, %s to %s, belongs to another stack, or this computer has a route to it: "+
		"write containers.subnet and the machines' addresses yourself", all[0], all[len(all)-1]))
}

// covers reports whether another stack has a network, or a route leads to it. One of a container engine
// on this computer does not count: it may be this stack's own.
func (r Routing) covers(p netip.Prefix) bool {
	made := slices.ContainsFunc(r.Own, func(a net.Addr) bool {
		own, err := netip.ParsePrefix(a.String())
		return err == nil && own.Masked() == p && remote.IsGateway(a, p.Addr())
	})
	return slices.ContainsFunc(r.Declared, p.Overlaps) || !made && slices.ContainsFunc(r.Routes, p.Overlaps)
}

// routeTable is the kernel's table of routes on Linux. Other systems do not have it.
const routeTable = "/proc/net/route"

// Here returns the routes of this computer.
func Local() (Routing, error) {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return Routing{}, err
	}
	r := Routing{Own: own}
	for _, a := range own {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			r.Routes = append(r.Routes, p.Masked())
		}
	}
	text, err := os.ReadFile(routeTable)
	if err != nil && !os.IsNotExist(err) {
		return r, err
	}
	r.Routes = append(r.Routes, parseRoutes(string(text))...)
	return r, nil
}

// parseRoutes reads the kernel's table. Its second column is the destination and the eighth the
// mask, as numbers in the byte order of the machine.
func parseRoutes(table string) []netip.Prefix {
	var all []netip.Prefix
	for line := range strings.Lines(table) {
		columns := strings.Fields(line)
		if len(columns) < 8 {
			continue
		}
		to, err1 := hex.DecodeString(columns[1])
		mask, err2 := hex.DecodeString(columns[7])
		if err1 != nil || err2 != nil || len(to) != 4 || len(mask) != 4 {
			continue // the heading
		}
		ones, _ := net.IPMask(inMemory(mask)).Size()
		if ones > 0 {
			all = append(all, netip.PrefixFrom(netip.AddrFrom4([4]byte(inMemory(to))), ones))
		}
	}
	return all
}

// inMemory returns the bytes of a printed number in the order of the machine's memory.
func inMemory(number []byte) []byte {
	return binary.NativeEndian.AppendUint32(nil, binary.BigEndian.Uint32(number))
}
