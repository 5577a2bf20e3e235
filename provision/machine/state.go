package machine

import (
	"errors"
	"fmt"
	"regexp"
)

// State describes what one component declares for one machine: a plain value, made by pure
// functions, compared and shown without touching anything. Fields are slices in the order
// in which they are applied.
type State struct {
	// Cluster owns the machine; a machine that belongs to another is refused.
	Cluster string
	// Component owns what is listed here, and only that: "host", "zookeeper",
	// "kafka", "job-producer". The manifest on the machine is kept per component.
	Component string
	// Machine is the name that the machine is declared by. The manifest says it, so
	// that a removal under a name that the machine had before takes nothing away.
	Machine string

	Packages    []Package
	Users       []User
	Directories []Directory
	Files       []File
	Releases    []Release
	Services    []Service
	Sysctls     []Sysctl

	// Requires are conditions that are checked before anything is changed.
	Requires Requirements
	// Precheck validates the new files before any service is touched; nil checks nothing.
	Precheck *Precheck
}

// Requirements lists what a machine must offer before it is changed.
type Requirements struct {
	// Space is free bytes needed on the file system that holds, or will hold, a path.
	Space []Space
	// Files lists files that must exist and that weir does not write, such as certificates.
	Files []string
	// Reach are host:port pairs that must answer, or refuse, from this machine:
	// a refusal shows that the way is open.
	Reach []string
	// Architecture is Go's name ("amd64", "arm64"); empty accepts any.
	Architecture string
	// Logs are directories in which a broker takes every directory for the log of a
	// partition, and does not start where one has another name, such as lost+found.
	Logs []string
	// Programs are directories that programs, or libraries, are run from: their
	// file systems must not be mounted noexec.
	Programs []string
	// Listen are the addresses that services listen on, each an IP address or a
	// name: they must be the machine's own.
	Listen []string
	// Ports are, by unit, TCP ports that a service of another component is to listen on from its next start.
	Ports map[string][]int
	// Heap is, in bytes, what a virtual machine is given; 0 where it is sized from
	// the machine's memory.
	Heap int64
	// Java is the oldest release of Java that does; 0 where none is needed.
	Java int
	// OpenFiles is the limit of open files that services are to have.
	OpenFiles int
}

// Space is free bytes needed where Path is or will be.
type Space struct {
	Path  string
	Bytes int64
}

var (
	namePattern   = regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,31}$`)
	digestPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)
	sysctlPattern = regexp.MustCompile(`^[a-z0-9_.-]+$`)
)

// Validate reports every part of the state that cannot be applied safely.
// States come from components, so a problem here is a mistake in one of them.
func (s State) Validate() error {
	var errs []error
	report := func(what string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", what, err))
		}
	}
	name := func(what, v string) {
		if !namePattern.MatchString(v) {
			report(what, fmt.Errorf("%q is not a plain lower-case name", v))
		}
	}
	name("component", s.Component)
	if s.Cluster == "" {
		report("cluster", errors.New("is empty"))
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
			report("release "+r.Name, fmt.Errorf("digest %q is not a sha256 in hex", r.Digest))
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
			report("sysctl", fmt.Errorf("%q is not a key", c.Key))
		}
	}
	return errors.Join(errs...)
}
