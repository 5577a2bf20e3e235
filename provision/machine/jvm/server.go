package jvm

import (
	"slices"
	"time"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

const (
	// OldestJava is the minimum Java version: the one that Hadoop 3.5 and Spark 4 are compiled for.
	OldestJava = 17
	// openFiles allows thousands of files and connections to be open at once.
	openFiles = 65536
	// stopTimeout gives a server time to flush its log or stop its child processes.
	stopTimeout = 60 * time.Second
)

// Server is one of the JVM services that a component runs on a machine.
type Server struct {
	systemd.Service
	Unit string
	// Heap is the JVM heap size, such as "512m".
	Heap string
	// Ports are the ports that the server listens on.
	Ports []int
}

// Serve adds servers to the node's state. A server is restarted when the release, its unit or any file already
// in state changes, except for write-once files. live lists the unit file keys that can change without a
// restart.
func (n Node) Serve(state *machine.State, servers []Server, live ...string) {
	watches := []string{state.Releases[0].Link()}
	for _, f := range state.Files {
		if !f.Once {
			watches = append(watches, f.Path)
		}
	}
	state.Requires.Heap = 0
	for _, s := range servers {
		s.OpenFiles, s.StopTimeout = openFiles, stopTimeout
		unit := s.File(s.Unit)
		unit.Live = live
		state.Files = append(state.Files, unit)
		state.Services = append(state.Services, machine.Service{Unit: s.Unit, Watches: append(slices.Clone(watches), unit.Path), Ports: s.Ports})
		state.Requires.Heap += systemd.HeapBytes(s.Heap)
	}
	// Connectivity to other machines is not checked, because their running servers do not accept a new machine
	// yet.
	state.Requires.Listen, state.Requires.OpenFiles, state.Requires.Java = []string{n.Address}, openFiles, OldestJava
}
