package machine

import (
	"errors"
	"fmt"
	"regexp"

	"weir/provision/machine/mount"
)

// State is the desired state of one component on one machine. It is plain data, so it can be built, compared
// and displayed without side effects. The slice fields are listed in the order in which they are applied.
type State struct {
	// Cluster is the cluster that owns the machine. A machine that belongs to another cluster is rejected.
	Cluster string
	// Component is the owner of everything in this state, such as "host", "zookeeper", "kafka" or
	// "job-producer". Each component has its own manifest on the machine.
	Component string
	// Machine is the machine's declared name. It is recorded in the manifest, so that a removal under a
	// previous name does not delete anything.
	Machine string

	Packages    []Package
	Users       []User
	Directories []Directory
	Files       []File
	Releases    []Release
	Services    []Service
	Sysctls     []Sysctl
	// Reserve is the disk space to keep allocated in some of the data directories.
	Reserve mount.Reserve `json:",omitzero"`

	// AuxiliaryUnits lists the units that other states of the component declare as [Service.Auxiliary], or that an
	// earlier step has stopped. Removing one interrupts nothing.
	AuxiliaryUnits []string
	// Requires holds the preconditions that are checked before anything is changed.
	Requires Requirements
	// Precheck validates the new files before any service is touched; nil checks nothing.
	Precheck *Precheck
}

// Requirements lists the preconditions that a machine must meet before it is changed.
type Requirements struct {
	// Space lists the free disk space required for each path.
	Space []Space
	// Files lists files that must exist but are not managed by weir, such as certificates.
	Files []string
	// Reach lists the host:port addresses that must be reachable from this machine. A refused connection counts
	// as reachable.
	Reach []string
	// Scrapes is like Reach for metrics endpoints. An unreachable one does not prevent an installation.
	Scrapes []string `json:",omitempty"`
	// Directives lists systemd directives that the units get only during an update, in addition to those in their files.
	Directives []string `json:",omitempty"`
	// Architecture is the required GOARCH value, such as "amd64" or "arm64". If empty, any architecture is
	// accepted.
	Architecture string
	// Logs lists Kafka log directories. A broker treats every subdirectory as a partition and fails to start if
	// one has an unexpected name, so an empty lost+found is removed.
	Logs []string
	// Shared lists the data directories that may be on a network file system.
	Shared []string `json:",omitempty"`
	// Programs lists directories from which executables or libraries are loaded. They must not be on a file
	// system that is mounted noexec.
	Programs []string
	// Listen lists the IP addresses or host names that services bind to. They must belong to the machine.
	Listen []string
	// Ports maps a unit, possibly of another component, to TCP ports that it will listen on after its next start.
	Ports map[string][]int
	// Heap is the JVM heap size in bytes, or 0 if it is derived from the machine's memory.
	Heap int64
	// Java is the minimum Java version, or 0 if Java is not needed.
	Java int
	// StartCheck is true if a broker runs the start check, which needs the Java module jdk.compiler. The broker
	// also starts without that module.
	StartCheck bool `json:",omitempty"`
	// OpenFiles is the open file limit that the services need.
	OpenFiles int
}

// Space requires Bytes of free space on the file system that contains or will contain Path.
type Space struct {
	Path  string
	Bytes int64
}

var (
	namePattern   = regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,31}$`)
	digestPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)
	sysctlPattern = regexp.MustCompile(`^[a-z0-9_.-]+$`)
)

// Validate reports every part of the state that cannot be applied safely. States are built by components, so an
// error indicates a bug in a component.
func (s State) Validate() error {
	var errs []error
	report := func(what string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", what, err))
		}
	}
	name := func(what, v string) {
		if !namePattern.MatchString(v) {
			report(what, fmt.Errorf("invalid name %q: must consist of lowercase letters, digits, _ or -", v))
		}
	}
	name("component", s.Component)
	if s.Cluster == "" {
		report("cluster", errors.New("name is required"))
	}
	for _, u := range s.Users {
		name("user", u.Name)
	}
	for _, d := range s.Directories {
		report("directory", checkPath(d.Path))
		name("owner of "+d.Path, d.Owner)
		name("group of "+d.Path, d.Group)
	}
	for _, f := range s.Files {
		report("file", checkPath(f.Path))
		name("owner of "+f.Path, f.Owner)
		name("group of "+f.Path, f.Group)
	}
	for _, r := range s.Releases {
		report("release", checkPath(r.Root))
		if !digestPattern.MatchString(r.Digest) {
			report("release "+r.Name, fmt.Errorf("invalid digest %q: must be a hex SHA-256", r.Digest))
		}
	}
	for _, v := range s.Services {
		report("service", checkUnit(v.Unit))
		for _, p := range v.Needs {
			report("service "+v.Unit, checkPath(p))
		}
	}
	for _, c := range s.Sysctls {
		if !sysctlPattern.MatchString(c.Key) && !(belowSys(c.Key) && checkPath(c.Key) == nil) {
			report("sysctl", fmt.Errorf("invalid key %q", c.Key))
		}
	}
	return errors.Join(errs...)
}
