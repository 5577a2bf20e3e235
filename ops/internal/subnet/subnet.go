// Package subnet picks container subnets that do not shadow any network reachable from the local host.
package subnet

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"weir/infra/stack/containers"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

// Routing describes the networks that the local host can reach.
type Routing struct {
	// InterfaceAddrs lists the host's interface addresses with their subnets.
	InterfaceAddrs []net.Addr
	// Routes lists the destinations of the host's routes, excluding the default routes and the routes that cover Range.
	Routes []netip.Prefix
	// Range is the value of [RangeVariable], or the zero value.
	Range netip.Prefix
	// Declared lists the subnets of other stacks, whose containers may not exist yet.
	Declared []netip.Prefix
	// Publish is true if the host has no route to containers.
	Publish bool
	// EngineErr is the reason why the container engine cannot be used, in which case Routes omits its networks.
	EngineErr error
}

// RangeVariable names a private /16 from which all subnets are chosen, even if a route covers it.
const RangeVariable = "WEIR_CONTAINER_RANGE"

// RangeHint is the next step if no subnet is free.
const RangeHint = "set " + RangeVariable + " to a private /16 that this host does not need to reach, such as 10.213.0.0/16 (docs/testing.md#vpns)"

// alternatives are the first two octets to try if the preferred subnet is taken. The third octet is kept, so
// that different stacks do not collide.
var alternatives = []string{"172.30", "172.22", "10.230", "10.77", "192.168"}

// Choices returns the candidate subnets for a container stack, in order of preference.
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

// Free returns the first candidate subnet that does not shadow another network.
func (r Routing) Free(first netip.Prefix) (netip.Prefix, error) {
	all := Choices(first)
	if r.Range.IsValid() {
		all = within(r.Range, first.Addr().As4()[2])
	}
	if i := slices.IndexFunc(all, func(p netip.Prefix) bool { return !r.covers(p) }); i >= 0 {
		return all[i], nil
	}
	return netip.Prefix{}, exit.Usage(hint.Wrap(fmt.Errorf("no free subnet for containers: every candidate from %s to %s is used by another stack or overlaps a route on this host", all[0], all[len(all)-1]),
		RangeHint))
}

// within returns the subnets of a /16, starting with the one that has the given third octet.
func within(r netip.Prefix, third byte) (all []netip.Prefix) {
	address := r.Addr().As4()
	for i := range 256 {
		address[2] = third + byte(i)
		all = append(all, netip.PrefixFrom(netip.AddrFrom4(address), 24))
	}
	return all
}

func parseRange(text string) (netip.Prefix, error) {
	p, err := netip.ParsePrefix(strings.TrimSpace(text))
	if text != "" && (err != nil || !p.Addr().Is4() || !p.Addr().IsPrivate() || p.Bits() != 16) {
		return p, exit.Usage(fmt.Errorf("invalid %s %q: expected a private IPv4 /16, such as 10.213.0.0/16", RangeVariable, text))
	}
	return p.Masked(), nil
}

// covers reports whether p overlaps another stack's subnet or an existing route. A local container network is
// ignored, because it may belong to this stack.
func (r Routing) covers(p netip.Prefix) bool {
	made := slices.ContainsFunc(r.InterfaceAddrs, func(a net.Addr) bool {
		own, err := netip.ParsePrefix(a.String())
		return err == nil && own.Masked() == p && remote.IsGateway(a, p.Addr())
	})
	return slices.ContainsFunc(r.Declared, p.Overlaps) || !made && slices.ContainsFunc(r.Routes, p.Overlaps)
}

// routeTable is the path of the kernel's routing table. It exists only on Linux.
const routeTable = "/proc/net/route"

// Local returns the local host's routing information.
func Local() (Routing, error) {
	named, err := parseRange(os.Getenv(RangeVariable))
	if err != nil {
		return Routing{}, err
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return Routing{}, err
	}
	engine, err := containers.DescribeEngine(context.Background()) // its requests have timeouts
	r := Routing{InterfaceAddrs: own, Range: named, Routes: engine.Subnets, Publish: err == nil && !engine.Routable, EngineErr: err}
	for _, a := range own {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			r.Routes = append(r.Routes, p.Masked())
		}
	}
	text, err := os.ReadFile(routeTable)
	if err != nil && !os.IsNotExist(err) {
		return r, err
	}
	coversRange := func(route netip.Prefix) bool { return route.Bits() <= named.Bits() && route.Overlaps(named) }
	r.Routes = append(r.Routes, slices.DeleteFunc(parseRoutes(string(text)), coversRange)...)
	return r, nil
}

// minRouteBits is the prefix length of the largest private range. A wider route is a part of the default route, such as
// 0.0.0.0/1 and 128.0.0.0/1 of a full-tunnel VPN.
const minRouteBits = 8

// parseRoutes parses /proc/net/route. The second column is the destination and the eighth is the mask, both
// printed as hex numbers in host byte order.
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
			continue // header line
		}
		ones, _ := net.IPMask(inMemory(mask)).Size()
		if ones >= minRouteBits {
			all = append(all, netip.PrefixFrom(netip.AddrFrom4([4]byte(inMemory(to))), ones))
		}
	}
	return all
}

// inMemory converts a big-endian 32-bit number to host byte order.
func inMemory(number []byte) []byte {
	return binary.NativeEndian.AppendUint32(nil, binary.BigEndian.Uint32(number))
}
