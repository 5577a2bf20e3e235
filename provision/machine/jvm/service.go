// Package jvm holds the code shared by Kafka brokers and ZooKeeper servers. Both are Java programs that systemd
// runs from a release, each with its own user, directories and properties file.
//
// This package is not part of weir's public API.
package jvm

import (
	"slices"
	"time"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

// Service is the user-supplied configuration of a JVM service. It is embedded in the components' specs.
type Service struct {
	// Heap is the JVM heap size, such as "512m". If empty, the start script derives it from the machine's
	// memory.
	Heap string
	// JVMOptions are space-separated -XX options that replace the start script's default garbage collector and
	// compiler options. If empty, the defaults apply.
	JVMOptions string
	// Release is the Kafka release that contains the start script. It also includes ZooKeeper.
	Release machine.Release
	Layout  layout.Layout
	// Config is merged into the properties file. Keys that have a dedicated field in the spec are rejected.
	Config map[string]string
	// Plain limits the properties files to the settings from the article and from Config. All other settings
	// keep their upstream defaults.
	Plain bool
	// Adopt allows each server to replace a manually started server that uses the same data directory.
	Adopt bool
}

const (
	// releaseBytes is the disk space needed to install a release. The Apache archive takes 130 MB unpacked.
	releaseBytes = 256 << 20
	// restartDelay allows time for a port, an address or a ZooKeeper registration to be released.
	restartDelay = 5 * time.Second
)

// Validate adds the service's problems to p. The layout must already have its defaults applied. instead returns
// the alternative to a reserved Config key, or "" if the key is allowed.
func (s Service) Validate(instead func(key string) string, p *problem.List) {
	systemd.CheckJVMOptions("jvmOptions", s.JVMOptions, p)
	systemd.CheckHeap("heap", s.Heap, p)
	layout.CheckPath("release.root", s.Release.Root, p)
	s.Layout.Validate("layout", p)
	properties.Check("config", s.Config, instead, p)
}

// State returns the part of the desired state that all JVM services share: the user, the directories and the
// release. freeBytes is the free space required in each data directory.
func (s Service) State(freeBytes int64) machine.State {
	software := s.Release
	software.Fixed = machine.Fixed{Key: s.Release.Name + ".version", Next: machine.OtherVersion}
	space := []machine.Space{{Path: machine.ReleaseDir, Bytes: releaseBytes}}
	for _, dir := range slices.Backward(s.Layout.DataDirs()) {
		space = slices.Insert(space, 0, machine.Space{Path: dir, Bytes: freeBytes})
	}
	return machine.State{
		Users:       s.Layout.Users(),
		Directories: s.Layout.Directories(),
		Releases:    []machine.Release{software},
		Requires: machine.Requirements{
			Space:    space,
			Programs: []string{s.Release.Root, s.Layout.TempDir},
			Heap:     systemd.HeapBytes(s.Heap),
			Java:     systemd.OldestJava,
		},
	}
}

// Unit returns a systemd service that runs one of the release's start scripts with the given properties file.
// The caller fills in the component-specific fields.
func (s Service) Unit(script, config, logging string) systemd.Service {
	return systemd.Service{
		User:         s.Layout.User,
		Command:      []string{s.Release.Link() + "/bin/" + script, config},
		Environment:  systemd.JVMVariables(s.Heap, s.JVMOptions, s.Layout.TempDir, s.Layout.LogDir, logging),
		Directory:    s.Layout.DataDir,
		Reads:        []string{s.Release.Root, s.Layout.ConfigDir},
		Writes:       append(s.Layout.DataDirs(), s.Layout.LogDir, s.Layout.TempDir),
		RestartDelay: restartDelay,
		JVM:          true,
	}
}

// Takeover returns t with the service's data directories filled in, or nil if Adopt is not set.
func (s Service) Takeover(t machine.Takeover) *machine.Takeover {
	if !s.Adopt {
		return nil
	}
	t.Data, t.MoreData = s.Layout.DataDir, s.Layout.MoreDataDirs
	return &t
}
