package machine

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/provision/process"
	"weir/provision/remote"
)

// Observed holds a machine's answers, checked for form and bounded in size. Missing items
// have no entry.
type Observed struct {
	Facts Facts
	// Manifests are the sound ones of all components found on the machine, Damaged
	// those that are not to be believed, by component.
	Manifests map[string]Manifest
	Damaged   map[string]Damage
	// Packages maps names of packages to installed versions; a package that is
	// not needed because its Provides is there has the version "provided".
	Packages    map[string]string
	Users       map[string]bool
	Directories map[string]Entry
	Files       map[string]ObservedFile
	// Releases is by Release.Dir.
	Releases map[string]ObservedRelease
	// Links maps symlinks (Release.Link) to where they point.
	Links map[string]string
	// InUse maps the links of all components on the machine to their releases.
	InUse    map[string]string
	Services map[string]ObservedService
	Sysctls  map[string]string
	// Unmanaged are paths in exclusive directories that weir does not own; they may hold
	// any character. Unused are trees of releases in ReleaseDir that nothing refers to any
	// more.
	Unmanaged, Unused []string
	// PortHolders maps ports of services that are not running to the process
	// that listens there.
	PortHolders map[int]string
	// Servers are the Java servers that a service may take the place of; they
	// are looked for only where a unit is not up.
	Servers []process.Java
	// Starters are units that start such a server and are enabled, or about to, each
	// as the server that it starts; they are looked for where servers are.
	Starters []process.Java
	// Homes are data directories that a service would take over and that are a user's home
	// directory.
	Homes []string
	// Absent are the Requires.Files that are not there, or empty.
	Absent []string
	// Free is the bytes free for each path of Requires.Space.
	Free map[string]int64
	// Java is the runtime that services find, where Requires names one.
	Java Java
}

// Facts describe the machine itself.
type Facts struct {
	OS           string // os-release's ID: "debian"
	OSVersion    string // "12"
	Architecture string // Go's name: "amd64"
	MemoryBytes  int64
	Systemd      bool
	// Clock is the machine's time when it answered, Uptime how long its kernel ran.
	Clock  time.Time
	Uptime time.Duration
	// PackageManager is that of the distribution's family, "apt", "dnf", …, by
	// os-release's ID and ID_LIKE; empty where weir knows none that is there.
	PackageManager string
	// Container says that the kernel is shared: sysctls cannot be set.
	Container bool
}

// Written describes what weir has put on a machine, as the machine reports it.
type Written struct {
	Facts Facts
	// Manifests are the sound ones of all components, Damaged the others.
	Manifests map[string]Manifest
	Damaged   map[string]Damage
	// Texts are the files that the manifests name, by path. One that is gone, or has
	// more than ContentLimit bytes, is not among them.
	Texts map[string]string
	// InUse maps the links of components (Release.Link) to their releases.
	InUse map[string]string
}

// ReadWritten asks a machine what weir has put there, in two round trips and without
// changing anything. It needs to know nothing of any cluster.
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
			probe.Files = append(probe.Files, File{Path: path, Owner: "root", Group: "root"})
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

// ObserveTogether is Observe for several components of one machine, in one
// round trip for all of them. The answers are in the order of the states.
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
	return seen, nil
}

// share gives each answer the files' contents that another one knows: the machine does not send a
// content that one of the states has already.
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

// with returns a state with everything that either state names. It serves to observe a
// machine, not to apply.
func (s State) with(t State) State {
	if len(t.Sysctls) > 0 {
		s.Component = t.Component // whose file keeps them
	}
	s.Packages = union(s.Packages, t.Packages, func(p Package) string { return p.Name })
	s.Users = union(s.Users, t.Users, func(u User) string { return u.Name })
	s.Directories = union(s.Directories, t.Directories, func(d Directory) string { return fmt.Sprint(d.Path, d.Exclusive) })
	s.Files = union(s.Files, t.Files, func(f File) string { return f.Path })
	s.Releases = union(s.Releases, t.Releases, func(r Release) string { return r.Dir() + r.Link() })
	s.Services = union(s.Services, t.Services, func(v Service) string { return v.Unit })
	s.Sysctls = union(s.Sysctls, t.Sysctls, func(c Sysctl) string { return c.Key })
	s.Requires.Space = union(s.Requires.Space, t.Requires.Space, func(p Space) string { return p.Path })
	s.Requires.Files = union(s.Requires.Files, t.Requires.Files, func(path string) string { return path })
	s.Requires.Java = max(s.Requires.Java, t.Requires.Java)
	return s
}

// union keeps the order, and of items with the same name the first.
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
