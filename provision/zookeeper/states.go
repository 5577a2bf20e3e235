package zookeeper

import (
	"fmt"
	"time"

	"weir/provision/address"
	"weir/provision/machine"
	"weir/provision/systemd"
)

// What the ensemble asks of a machine.
const (
	// freeBytes is room for snapshots and transaction logs, which ZooKeeper
	// allocates in pieces of 64 MiB.
	freeBytes = 512 << 20
	// OpenFiles covers the default of 60 connections a client address many
	// times over.
	OpenFiles = 16384
	// stopTimeout: a member stops within a second; a snapshot being written may
	// take longer.
	stopTimeout = 60 * time.Second
)

// States returns what each member's machine should be, by machine name.
// A spec that Validate finds fault with is a *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	s = s.WithDefaults()
	states := make(map[string]machine.State, len(s.Members))
	for _, m := range s.Members {
		states[m.Machine] = s.state(m)
	}
	return states, nil
}

func (s Spec) state(m Member) machine.State {
	config := s.Layout.ConfigFile("zookeeper.properties", s.properties().String())
	logging := s.Layout.LoggingFile(Component, "log4j.properties", log4j)
	unit := s.unit(m, config.Path, logging.Path).File(Unit)
	config.Fixed, unit.Fixed = s.fixed(), []machine.Fixed{machine.FixedUser(Component, hintStopAll)}
	myid := machine.File{
		Path: s.Layout.DataDir + "/myid", Owner: s.Layout.User, Group: s.Layout.User, Mode: 0o644,
		Content: fmt.Sprintf("%d\n", m.ID),
	}
	state := s.State(freeBytes)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, m.Machine
	state.Files = []machine.File{myid, config, logging, unit}
	state.Services = []machine.Service{{
		Unit:     Unit,
		Watches:  []string{myid.Path, config.Path, logging.Path, unit.Path, s.Release.Link()},
		Ports:    s.ports(),
		Takeover: s.Takeover(takeover),
		Trial:    &machine.Trial{Program: "kafka-run-class.sh", Args: []string{"org.apache.zookeeper.Version"}},
	}}
	state.Requires.Reach, state.Requires.Listen, state.Requires.OpenFiles = s.reach(m), []string{m.Address}, OpenFiles
	return state
}

// takeover says how to find a member that was started by hand, and how long it may take to
// end.
var takeover = machine.Takeover{Main: Main, Starts: `zookeeper-server-start|zkServer|QuorumPeerMain`, Keys: []string{"dataDir"}, Timeout: stopTimeout}

// ports returns the ports that a member listens on: its peer port opens only while it
// leads.
func (s Spec) ports() []int {
	if len(s.Members) == 1 {
		return []int{s.ClientPort}
	}
	return []int{s.ClientPort, s.PeerPort, s.ElectionPort}
}

// reach returns the addresses that m connects to: every other member's three ports.
func (s Spec) reach(m Member) []string {
	var addrs []string
	for _, other := range s.Members {
		if other.ID == m.ID {
			continue
		}
		for _, port := range []int{s.ClientPort, s.PeerPort, s.ElectionPort} {
			addrs = append(addrs, address.WithPort(other.Address, port))
		}
	}
	return addrs
}

func (s Spec) unit(m Member, config, logging string) systemd.Service {
	unit := s.Unit("zookeeper-server-start.sh", config, logging)
	unit.Description = fmt.Sprintf("ZooKeeper member %d of cluster %s", m.ID, s.Cluster)
	unit.OpenFiles, unit.StopTimeout = OpenFiles, stopTimeout
	return unit
}
