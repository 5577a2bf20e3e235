package preflight

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"weir/provision/host"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Subject is a machine to check, together with its desired state.
type Subject struct {
	// Host holds the SSH settings. Its Name identifies the machine in findings.
	Host remote.Host
	// Address is the address at which the other machines of the cluster reach this one.
	Address string
	// Made is true if the machine is a container that weir creates. If it is unreachable, it has not been
	// created or started yet.
	Made bool
	// States holds the desired state of each component on the machine, and must not be empty. Only their
	// requirements are checked.
	States []machine.State
	// Endpoints lists the ports on the machine that the workstation connects to.
	Endpoints inventory.Endpoints
}

// Requirements returns the subject without its host and without the parts of its states that no check reads. The result has no
// secrets, and can be encoded as JSON.
func Requirements(s Subject) Subject {
	s.Host, s.States = remote.Host{}, slices.Clone(s.States)
	for i, st := range s.States {
		st.Requires.Directives = slices.Compact(slices.Sorted(slices.Values(directivesOf(st))))
		st.Files, st.Users, st.Precheck, st.Services, st.Releases = nil, nil, nil, slices.Clone(st.Services), slices.Clone(st.Releases)
		for j := range st.Services {
			st.Services[j].Watches, st.Services[j].Trial, st.Services[j].RestartChecks = nil, nil, nil
		}
		for j := range st.Releases {
			st.Releases[j].Tools = nil
		}
		s.States[i] = st
	}
	return s
}

// combinedState merges the states of all components into one for package machine to observe.
func (s Subject) combinedState() machine.State {
	all := machine.State{Cluster: s.States[0].Cluster, Component: host.Component}
	for _, st := range s.States {
		all.Packages = append(all.Packages, st.Packages...)
		all.Services = append(all.Services, st.Services...)
		all.Sysctls = append(all.Sysctls, st.Sysctls...)
		all.Directories = append(all.Directories, dataDirectories(st)...)
		all.Requires.Logs = append(all.Requires.Logs, st.Requires.Logs...)
		for _, r := range st.Releases {
			if r.Digest != "" { // without a digest, the release cannot be located on the machine
				all.Releases = append(all.Releases, r)
			}
		}
		for _, space := range st.Requires.Space { // components share releases, so count their space only once
			if !slices.Contains(all.Requires.Space, space) {
				all.Requires.Space = append(all.Requires.Space, space)
			}
		}
		for unit, ports := range st.Requires.Ports {
			if all.Requires.Ports == nil {
				all.Requires.Ports = map[string][]int{}
			}
			all.Requires.Ports[unit] = append(all.Requires.Ports[unit], ports...)
		}
		if st.Requires.Architecture != "" {
			all.Requires.Architecture = st.Requires.Architecture
		}
	}
	return all
}

func dataDirectories(s machine.State) []machine.Directory {
	return slices.DeleteFunc(slices.Clone(s.Directories), func(d machine.Directory) bool { return !d.Data })
}

// collect returns one kind of requirement from all components, sorted and deduplicated.
func (s Subject) collect(of func(machine.State) []string) []string {
	var all []string
	for _, st := range s.States {
		all = append(all, of(st)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (s Subject) data() []string {
	return s.collect(machine.State.DataDirs)
}

func (s Subject) logs() []string {
	return s.collect(func(st machine.State) []string { return st.Requires.Logs })
}

func (s Subject) programs() []string {
	return s.collect(func(st machine.State) []string { return st.Requires.Programs })
}

func (s Subject) listen() []string {
	return s.collect(func(st machine.State) []string { return st.Requires.Listen })
}

// written returns the directories that a change writes to.
func (s Subject) written() []string {
	return s.collect(func(st machine.State) []string {
		paths := []string{machine.UnitDir, machine.ReleaseDir, machine.ManifestDir}
		for _, d := range st.Directories {
			paths = append(paths, d.Path)
		}
		return paths
	})
}

// names returns the host names that the machine's services listen on or connect to.
func (s Subject) names() []string {
	return s.collect(func(st machine.State) (names []string) {
		for _, address := range slices.Concat(st.Requires.Listen, hosts(st.Requires.Reach)) {
			if _, err := netip.ParseAddr(address); err != nil {
				names = append(names, address)
			}
		}
		return names
	})
}

// hosts returns the addresses without their ports.
func hosts(addresses []string) []string {
	all := make([]string, 0, len(addresses))
	for _, a := range addresses {
		if h, _, err := net.SplitHostPort(a); err == nil {
			all = append(all, h)
		}
	}
	return all
}

// heap returns the total heap size of the machine's JVMs.
func (s Subject) heap() (bytes int64) {
	for _, st := range s.States {
		bytes += st.Requires.Heap
	}
	return bytes
}

// maxRequired returns the largest value of a requirement across all components.
func (s Subject) maxRequired(of func(machine.Requirements) int) int {
	n := 0
	for _, st := range s.States {
		n = max(n, of(st.Requires))
	}
	return n
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func join(words []string) string { return strings.Join(words, ", ") }
