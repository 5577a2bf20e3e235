package zookeeper

import (
	"fmt"
	"time"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/remote/address"
)

// Resource requirements and limits of a member.
const (
	// freeBytes is the disk space required for snapshots and transaction logs, which ZooKeeper preallocates in
	// 64 MiB chunks.
	freeBytes = 512 << 20
	// OpenFiles is the file descriptor limit. It allows for many clients at the default of 60 connections per
	// address.
	OpenFiles = 16384
	// stopTimeout allows time to finish writing a snapshot. A member normally stops within a second.
	stopTimeout = 60 * time.Second
)

// States returns the desired state of each member's machine, by machine name. If the spec fails [Validate], it
// returns a *problem.Error.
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
	config := s.Layout.ConfigFile("zookeeper.properties", s.properties(m).String())
	logging := s.Layout.LoggingFile(Component, "log4j.properties", log4j)
	unit := s.unit(m, config.Path, logging.Path).File(Unit)
	config.Fixed, unit.Fixed = s.fixed(), []machine.Fixed{machine.FixedUser(Component, hintStopAll)}
	myid := machine.File{
		Path: s.Layout.DataDir + "/myid", Owner: s.Layout.User, Group: s.Layout.User, Mode: 0o644,
		Content: fmt.Sprintf("%d\n", m.ID),
	}
	state := s.State(freeBytes)
	state.Releases[0].Accepts = []string{machine.Series(s.Release.Version)} // the ensemble follows Kafka's patch releases
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, m.Machine
	state.Files = []machine.File{myid, config, logging, unit}
	if s.Adopt && !s.Plain { // not in zookeeper.properties, where it would restart the member
		state.Files = append(state.Files, s.Layout.ConfigFile(adoptedFile, adoptedText))
	}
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

// adoptedFile records Adopt, so that a recovered stack file keeps the client port on all interfaces.
const (
	adoptedFile = "adopted"
	adoptedText = "# Written by weir. The stack file sets zookeeper.adopt.\n"
)

// takeover describes how to find a manually started member, and how long it may take to stop.
var takeover = machine.Takeover{Main: Main, Starts: `zookeeper-server-start|zkServer|QuorumPeerMain`, Keys: []string{"dataDir"}, Timeout: stopTimeout}

// ports returns the ports that a member listens on. The peer port is open only while the member is the leader.
func (s Spec) ports() []int {
	if len(s.Members) == 1 {
		return []int{s.ClientPort}
	}
	return []int{s.ClientPort, s.PeerPort, s.ElectionPort}
}

// reach returns the addresses that m connects to: all three ports of every other member.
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
	unit := s.ServerUnit("zookeeper-server-start.sh", config, logging)
	unit.Description = fmt.Sprintf("ZooKeeper member %d of cluster %s", m.ID, s.Cluster)
	unit.OpenFiles, unit.StopTimeout = OpenFiles, stopTimeout
	return unit
}
