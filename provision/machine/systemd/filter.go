package systemd

import (
	_ "embed"
	"net/netip"
	"slices"
	"strings"
	"time"

	"weir/provision/machine"
	"weir/provision/remote/address"
)

//go:embed resolve.sh
var resolveScript string

// Filter is the packet filter of a component's services on one machine. The kernel drops their packets to and from
// all addresses except localhost and the peers. That requires cgroup BPF.
//
// systemd accepts only IP addresses, so a resolver service on the machine adds the addresses of host names. The
// workstation cannot do that, because it may not resolve the names, and their addresses can change between updates.
// The resolver changes the services' slice, whose list systemd merges with theirs, and leaves their units unchanged.
// If it fails, the names have no access.
type Filter struct {
	// Component is the component's name in manifests.
	Component string
	// Peers lists IP addresses, CIDR blocks and host names. If it is empty, there is no filter.
	Peers []string
}

// ValidPeer reports whether a filter accepts peer.
func ValidPeer(peer string) bool { return isNumeric(peer) || address.Valid(peer) }

// isNumeric reports whether peer is an IP address or a CIDR block.
func isNumeric(peer string) bool {
	_, ok := ParseBlock(peer)
	return ok
}

// ParseBlock parses a CIDR block, or an IP address as the block that contains only that address.
func ParseBlock(text string) (block netip.Prefix, ok bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(ip, ip.BitLen()), ip.Zone() == ""
	}
	block, err := netip.ParsePrefix(text)
	return block, err == nil
}

// split returns the distinct peers, in order.
func (f Filter) split() (numeric, names []string) {
	for i, peer := range f.Peers {
		switch {
		case slices.Index(f.Peers, peer) < i:
		case isNumeric(peer):
			numeric = append(numeric, peer)
		default:
			names = append(names, peer)
		}
	}
	return numeric, names
}

// Restrict returns the service with the filter. The state that holds the service also needs [Filter.AddResolver].
func (f Filter) Restrict(s Service) Service {
	numeric, names := f.split()
	s.Peers = numeric
	if len(names) > 0 {
		s.resolvedSlice = f.slice()
		s.Wants = append(slices.Clip(s.Wants), f.resolverUnit())
		s.After = append(slices.Clip(s.After), f.resolverUnit())
	}
	return s
}

// slice returns the name of the services' slice. A hyphen in that name starts a nested slice.
func (f Filter) slice() string {
	return "system-weir_" + strings.ReplaceAll(f.Component, "-", "_") + ".slice"
}

func (f Filter) resolverUnit() string { return "weir-resolve-" + f.Component + ".service" }

// The resolver's limits. It runs one short command at a time.
const (
	resolverOpenFiles    = 1024
	resolverStopTimeout  = 5 * time.Second
	resolverRestartDelay = 5 * time.Second
)

// AddResolver adds the resolver to a state if any peer is a host name. A change of the names restarts only the
// resolver.
func (f Filter) AddResolver(state *machine.State) {
	_, names := f.split()
	if len(names) == 0 {
		return
	}
	dir := machine.Directory{Path: "/etc/weir/resolve-" + f.Component, Owner: "root", Group: "root", Mode: 0o755}
	script := machine.File{
		Path: dir.Path + "/resolve.sh", Owner: "root", Group: "root", Mode: 0o644, Content: resolveScript,
	}
	command := func(mode string) []string { return append([]string{"/bin/sh", script.Path, mode, f.slice()}, names...) }
	unit := Service{
		Description: "Host names in the packet filter of " + f.Component,
		User:        "root", Directory: "/",
		Prepare: [][]string{command("once")}, Command: command("watch"), Always: true,
		OpenFiles: resolverOpenFiles, StopTimeout: resolverStopTimeout, RestartDelay: resolverRestartDelay,
	}.File(f.resolverUnit())
	state.Directories = append(state.Directories, dir)
	state.Files = append(state.Files, script, unit)
	state.Services = append(state.Services, machine.Service{
		Unit: f.resolverUnit(), Watches: []string{script.Path, unit.Path}, Auxiliary: true,
	})
}
