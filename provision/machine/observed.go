package machine

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/machine/mount"
	"weir/provision/machine/process"
	"weir/provision/remote"
)

// Observed is the actual state of a machine, validated and limited in size. Items that do not exist have no map
// entry.
type Observed struct {
	Facts Facts
	// Manifests holds the valid manifests of all components on the machine, and Damaged holds the untrusted
	// ones. Both are keyed by component.
	Manifests map[string]Manifest
	Damaged   map[string]Damage
	// Packages maps package names to installed versions. The version is "provided" if the package is
	// unnecessary because its Provides command exists.
	Packages    map[string]string
	Users       map[string]bool
	Directories map[string]Entry
	Files       map[string]ObservedFile
	// Readers lists the programs in File.ReadBy that exist.
	Readers []string
	// Releases is keyed by Release.Dir.
	Releases map[string]ObservedRelease
	// Links maps symlinks (Release.Link) to their targets.
	Links map[string]string
	// InUse maps the links of all components on the machine to their releases.
	InUse    map[string]string
	Services map[string]ObservedService
	Sysctls  map[string]string
	// Unmanaged lists the paths in exclusive directories that weir does not own. They may contain any
	// character. Unused lists the release trees in ReleaseDir that are no longer referenced.
	Unmanaged, Unused []string
	// PortHolders maps a port needed by a stopped service to the process that is listening on it.
	PortHolders map[int]string
	// Servers are the Java servers that a service could adopt. They are searched for only if a unit is not
	// running.
	Servers []process.Java
	// Starters are the enabled or active units that start such a server, each represented by the server that it
	// starts. They are searched for together with Servers.
	Starters []process.Java
	// Homes lists the data directories to be adopted that are also a user's home directory.
	Homes []string
	// MissingFiles lists the Requires.Files that are missing or empty.
	MissingFiles []string
	// Free holds the free bytes for each path in Requires.Space.
	Free map[string]int64
	// Mounts has the mount of each data directory, sorted by path.
	Mounts []mount.Directory
	// Reserves has the state of State.Reserve on each file system.
	Reserves []mount.Reserved
	// EmptyLostFound lists the empty lost+found directories in Requires.Logs.
	EmptyLostFound []string
	// Java is the runtime on the services' PATH. It is set only if Requires.Java is.
	Java Java
}

// Facts describe the machine itself.
type Facts struct {
	OS           string // ID from os-release, such as "debian"
	OSVersion    string // VERSION_ID from os-release, such as "12"
	Architecture string // GOARCH value, such as "amd64"
	MemoryBytes  int64
	Systemd      bool
	// Clock is the machine's time during the observation. Uptime is the time since its kernel booted.
	Clock  time.Time
	Uptime time.Duration
	// PackageManager is the distribution's package manager, such as "apt" or "dnf", chosen by ID and ID_LIKE in
	// os-release. It is empty if no supported one is installed.
	PackageManager string
	// Container is true if the kernel is shared with a host, so that sysctls cannot be set.
	Container bool
}

// Written describes what weir has installed on a machine, as read from the machine itself.
type Written struct {
	Facts Facts
	// Manifests holds the valid manifests of all components, and Damaged holds the invalid ones.
	Manifests map[string]Manifest
	Damaged   map[string]Damage
	// Texts maps the path of each file in the manifests to its content. Files that are missing or larger than
	// ContentLimit are omitted.
	Texts map[string]string
	// InUse maps the links of components (Release.Link) to their releases.
	InUse map[string]string
}

// ReadWritten reads what weir has installed on a machine. It takes two round trips, changes nothing and needs
// no knowledge of the cluster.
func ReadWritten(ctx context.Context, r remote.Runner) (Written, error) {
	probe := State{Cluster: "any", Component: "any", Directories: []Directory{{Path: ReleaseDir, Owner: "root", Group: "root", Exclusive: true}}}
	first, err := Observe(ctx, r, probe)
	if err != nil {
		return Written{}, err
	}
	w := Written{Facts: first.Facts, Manifests: first.Manifests, Damaged: first.Damaged, InUse: first.InUse, Texts: map[string]string{}}
	probe.Directories = nil
	for _, m := range first.Manifests {
		for _, path := range m.Files {
			if !mount.IsReserve(path) {
				probe.Files = append(probe.Files, File{Path: path, Owner: "root", Group: "root"})
			}
		}
	}
	if len(probe.Files) == 0 {
		return w, nil
	}
	slices.SortFunc(probe.Files, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	second, err := Observe(ctx, r, probe)
	if err != nil {
		return Written{}, err
	}
	for path, f := range second.Files {
		if f.Known {
			w.Texts[path] = f.Content
		}
	}
	return w, nil
}

// ObserveTogether is like Observe but observes several components of one machine in a single round trip. The
// results are in the same order as states.
func ObserveTogether(ctx context.Context, r remote.Runner, states ...State) ([]Observed, error) {
	var all State
	for _, s := range states {
		if err := s.Validate(); err != nil {
			return nil, fmt.Errorf("machine %s: %w", r.Machine(), err)
		}
		all = all.with(s)
	}
	res, err := r.Run(ctx, remote.Script{Step: "observe", Text: ObserveScript(all), Root: true})
	if err != nil {
		return nil, err
	}
	seen := make([]Observed, len(states))
	for i, s := range states {
		if seen[i], err = parseObserved(s, res.Stdout); err != nil {
			return nil, fmt.Errorf("machine %s: observe: %w", r.Machine(), err)
		}
	}
	share(seen)
	output, _ := sections(res.Stdout) // parseObserved has accepted it
	for i, s := range states {
		if err := readRestartChecks(ctx, r, s, output, seen[i]); err != nil {
			return nil, err
		}
		if err := observeObsolete(ctx, r, s, seen[i]); err != nil {
			return nil, err
		}
	}
	return seen, nil
}

// observeObsolete adds the units that only the component's manifest lists, so that a plan can tell whether stopping them
// interrupts anything. If there are any, it needs another round trip.
func observeObsolete(ctx context.Context, r remote.Runner, s State, is Observed) error {
	var obsolete State
	for _, u := range is.Manifests[s.Component].Services {
		if !slices.ContainsFunc(s.Services, func(v Service) bool { return v.Unit == u }) {
			obsolete.Services = append(obsolete.Services, Service{Unit: u})
		}
	}
	if len(s.Services) == 0 || len(obsolete.Services) == 0 {
		return nil
	}
	res, err := r.Run(ctx, remote.Script{Step: "observe", Text: ObserveScript(obsolete), Root: true})
	if err != nil {
		return err
	}
	units, err := parseObserved(obsolete, res.Stdout)
	if err != nil {
		return fmt.Errorf("machine %s: observe: %w", r.Machine(), err)
	}
	maps.Copy(is.Services, units.Services)
	return nil
}

// share copies known file contents between observations. The machine does not send a file whose content matches
// one of the states, so the other observations would lack it.
func share(seen []Observed) {
	known := map[string]ObservedFile{}
	for _, is := range seen {
		for path, f := range is.Files {
			if f.Known {
				known[path] = f
			}
		}
	}
	for _, is := range seen {
		for path, f := range is.Files {
			if k := known[path]; !f.Known && k.Known && k.SHA256 == f.SHA256 {
				f.Content, f.Known = k.Content, true
				is.Files[path] = f
			}
		}
	}
}

// with returns the union of s and t. The result is only suitable for observing a machine, not for applying.
func (s State) with(t State) State {
	if len(t.Sysctls) > 0 {
		s.Component = t.Component // the component name determines the path of the sysctl file
	}
	s.Packages = union(s.Packages, t.Packages, func(p Package) string { return p.Name })
	s.Users = union(s.Users, t.Users, func(u User) string { return u.Name })
	s.Directories = union(s.Directories, t.Directories, func(d Directory) string { return fmt.Sprint(d.Path, d.Exclusive, d.Data) })
	s.Files = union(s.Files, t.Files, func(f File) string { return f.Path })
	s.Releases = union(s.Releases, t.Releases, func(r Release) string { return r.Dir() + r.Link() })
	s.Services = union(s.Services, t.Services, func(v Service) string { return v.Unit })
	s.Sysctls = union(s.Sysctls, t.Sysctls, func(c Sysctl) string { return c.Key })
	s.Requires.Space = union(s.Requires.Space, t.Requires.Space, func(p Space) string { return p.Path })
	s.Requires.Files = union(s.Requires.Files, t.Requires.Files, func(path string) string { return path })
	s.Requires.Logs = union(s.Requires.Logs, t.Requires.Logs, func(path string) string { return path })
	s.Reserve.Dirs = union(s.Reserve.Dirs, t.Reserve.Dirs, func(path string) string { return path })
	s.Requires.Java = max(s.Requires.Java, t.Requires.Java)
	return s
}

// union concatenates a and b, keeping only the first item with each name.
func union[T any](a, b []T, name func(T) string) []T {
	known := map[string]bool{}
	var all []T
	for _, items := range [][]T{a, b} {
		for _, item := range items {
			if n := name(item); !known[n] {
				known[n] = true
				all = append(all, item)
			}
		}
	}
	return all
}
