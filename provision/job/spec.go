// Package job builds the desired machine state for a job that runs on the cluster: a static binary, a system
// user, a state directory and a systemd service that always restarts it.
//
// This package is not part of weir's public API.
package job

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"time"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// DefaultUser is the system user that runs a job if Spec.User is empty.
const DefaultUser = "weir-job"

// Spec describes a job. Zero fields take their documented defaults.
type Spec struct {
	// Cluster is the name of the cluster that owns the machine.
	Cluster string
	// Name is unique within the cluster and consists of lowercase letters, digits and hyphens.
	Name string
	// Machine is the machine that runs the job.
	Machine string
	// Release contains the binary. Binary is its path within the release, such as "bin/producer".
	Release machine.Release
	Binary  string
	// Command replaces Binary if the job is started through a launcher. Args are appended to it.
	Command []string
	// Args are passed to the program verbatim.
	Args []string
	// Environment is added to the program's environment.
	Environment []systemd.Variable
	// User is the system user that runs the job. It defaults to DefaultUser.
	User string
	// StateDir is the program's working directory and, apart from Writes, the only place it can write to. It
	// defaults to /var/lib/weir/jobs/NAME and is removed only if data deletion is requested.
	StateDir string
	// After lists units on the same machine that must start before the job.
	After []string
	// Ports are the ports that the job listens on.
	Ports []int
	// Peers lists the only IP addresses, CIDR blocks and host names that the job may exchange packets with, in
	// addition to localhost. An empty list allows all.
	Peers []string
	// Files are the job's configuration files. A change to any of them restarts the job.
	Files []machine.File
	// Reads and Writes are paths that the job needs in addition to Release and StateDir.
	Reads, Writes []string
	// JVM is true if the job runs in a JVM.
	JVM bool
	// Login holds the credentials that the job uses to authenticate to a secured cluster: its private key, its
	// certificate and the brokers' CA certificate. The format is PEM, or Java client properties if JVM is set.
	// It is empty for an unauthenticated cluster.
	Login string
	// Secret is passed to the program as the systemd credential "secret".
	Secret string
	// Secrets holds further systemd credentials by name.
	Secrets map[string]string
	// DataDirs are further directories that the job owns and writes to. They are treated like StateDir, but may be on NFS.
	DataDirs []string
}

// User returns the Kafka user name of a job in a secured cluster.
func User(job string) string { return "job-" + job }

// credentialsFile returns the path of the file that holds s.Login. Only root can read its directory.
func (s Spec) credentialsFile() string {
	name := "kafka.pem"
	if s.JVM {
		name = "kafka.properties"
	}
	return "/etc/weir/job-" + s.Name + "/" + name
}

// SecretFile returns the path of the file that holds s.Secret.
func (s Spec) SecretFile() string { return s.FileOf("secret") }

// FileOf returns the path of the file that holds one of s.Secrets.
func (s Spec) FileOf(secret string) string { return path.Dir(s.credentialsFile()) + "/" + secret }

// credentials returns the files that systemd passes to the program.
func (s Spec) credentials() (files []machine.File) {
	all := [][2]string{{s.credentialsFile(), s.Login}, {s.SecretFile(), s.Secret}}
	for _, name := range slices.Sorted(maps.Keys(s.Secrets)) {
		all = append(all, [2]string{s.FileOf(name), s.Secrets[name]})
	}
	for _, f := range all {
		if f[1] != "" {
			files = append(files, machine.File{Path: f[0], Owner: "root", Group: "root", Mode: 0o400, Content: f[1], Secret: true})
		}
	}
	return files
}

// Unit returns the name of the job's systemd unit.
func (s Spec) Unit() string { return "weir-job-" + s.Name + ".service" }

// WithDefaults returns s with empty fields set to their defaults.
func (s Spec) WithDefaults() Spec {
	if s.User == "" {
		s.User = DefaultUser
	}
	if s.StateDir == "" {
		s.StateDir = "/var/lib/weir/jobs/" + s.Name
	}
	return s
}

var (
	// namePattern keeps "job-NAME" within the 32-character limit for component names.
	namePattern   = regexp.MustCompile(`^[a-z][a-z0-9-]{0,27}$`)
	userPattern   = regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,31}$`)
	binaryPattern = regexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9._-]*(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$`)
	envPattern    = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

// Validate returns all problems with s, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is required")
	}
	if !namePattern.MatchString(s.Name) {
		p.Add("name", "invalid job name %q: must start with a letter and consist of at most 28 lowercase letters, digits and hyphens", s.Name)
	}
	if s.Machine == "" {
		p.Add("machine", "is required")
	}
	layout.CheckPath("release.root", s.Release.Root, &p)
	if len(s.Command) == 0 && !binaryPattern.MatchString(s.Binary) {
		p.Add("binary", "invalid path %q: must be relative to the release, such as bin/producer", s.Binary)
	}
	for i, arg := range s.Args {
		if !systemd.Representable(arg) {
			p.Add(fmt.Sprintf("args[%d]", i), "invalid argument %q: systemd requires valid UTF-8 without NUL bytes", arg)
		}
	}
	for i, v := range s.Environment {
		if !envPattern.MatchString(v.Name) || !systemd.Representable(v.Value) {
			p.Add(fmt.Sprintf("environment[%d]", i), "invalid environment variable %q=%q: the name must consist of letters, digits and underscores, and the value must be UTF-8 without NUL bytes", v.Name, v.Value)
		}
	}
	for i, peer := range s.Peers {
		if !systemd.ValidPeer(peer) {
			p.Add(fmt.Sprintf("peers[%d]", i),
				"invalid address %q: expected an IP address, a CIDR block or a host name", peer)
		}
	}
	if !userPattern.MatchString(s.User) {
		p.Add("user", "invalid user name %q: must consist of at most 32 lowercase letters, digits, underscores and hyphens", s.User)
	}
	if s.Name != "" {
		layout.CheckPath("stateDir", s.StateDir, &p)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Secrets)) {
		if !namePattern.MatchString(name) || s.FileOf(name) == s.SecretFile() {
			p.Add("secrets", `invalid name %q: must have the form of a job name, and differ from "secret"`, name)
		}
	}
	for i, dir := range s.DataDirs {
		layout.CheckPath(fmt.Sprintf("dataDirs[%d]", i), dir, &p)
	}
	return p
}

const (
	// openFiles allows for a connection to every broker plus the files of a state store.
	openFiles = 65536
	// stopTimeout is how long a job may take to stop. A producer may have to wait out a broker restart for its
	// acknowledgements.
	stopTimeout = 60 * time.Second
	// restartDelay keeps a crash-looping job from flooding the journal.
	restartDelay = 3 * time.Second
	// freeBytes is the free disk space required for the state directory. A job that stores more must declare
	// its own requirement.
	freeBytes = 128 << 20
)

// State returns the desired state of the job's machine. It returns a *problem.Error if s is invalid.
func State(s Spec) (machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return machine.State{}, err
	}
	s = s.WithDefaults()
	filter := systemd.Filter{Component: "job-" + s.Name, Peers: s.Peers}
	unit := filter.Restrict(s.service()).File(s.Unit())
	var directories []machine.Directory
	for _, dir := range append([]string{s.StateDir}, s.DataDirs...) {
		directories = append(directories, machine.Directory{Path: dir, Owner: s.User, Group: s.User, Mode: 0o750, Data: true})
	}
	if credentials := s.credentials(); len(credentials) > 0 {
		directories = append(directories, machine.Directory{Path: path.Dir(s.credentialsFile()), Owner: "root", Group: "root", Mode: 0o700})
		s.Files = slices.Concat(s.Files, credentials)
	}
	watches := []string{unit.Path, s.Release.Link()}
	for _, f := range s.Files {
		watches = append(watches, f.Path)
	}
	state := machine.State{
		Cluster:     s.Cluster,
		Component:   filter.Component,
		Machine:     s.Machine,
		Users:       []machine.User{{Name: s.User, Home: "/var/lib/weir/jobs"}},
		Directories: directories,
		Files:       append([]machine.File{unit}, s.Files...),
		Releases:    []machine.Release{s.Release},
		Services: []machine.Service{{
			Unit:    s.Unit(),
			Watches: watches,
			Ports:   s.Ports,
		}},
		Requires: machine.Requirements{
			Space:     []machine.Space{{Path: s.StateDir, Bytes: freeBytes}},
			Shared:    s.DataDirs,
			Programs:  []string{s.Release.Root},
			OpenFiles: openFiles,
		},
	}
	filter.AddResolver(&state)
	return state, nil
}

func (s Spec) service() systemd.Service {
	command := s.Command
	if len(command) == 0 {
		command = []string{s.Release.Link() + "/" + s.Binary}
	}
	var credentials []systemd.Credential
	for _, f := range s.credentials() {
		credentials = append(credentials, systemd.Credential{Name: path.Base(f.Path), Path: f.Path})
	}
	return systemd.Service{
		Credentials:  credentials,
		Description:  fmt.Sprintf("Job %s of cluster %s", s.Name, s.Cluster),
		After:        s.After,
		User:         s.User,
		Command:      slices.Concat(command, s.Args),
		Environment:  s.Environment,
		Directory:    s.StateDir,
		Reads:        append([]string{s.Release.Root}, s.Reads...),
		Writes:       slices.Concat([]string{s.StateDir}, s.DataDirs, s.Writes),
		OpenFiles:    openFiles,
		StopTimeout:  stopTimeout,
		RestartDelay: restartDelay,
		JVM:          s.JVM,
	}
}
