package hdfs

import (
	"fmt"
	"slices"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/systemd"
)

// freeBytes is the disk space required for the first blocks, which take up to 128 MiB each.
const freeBytes = 1 << 30

// The server kinds, which are also the bin/hdfs commands that run them.
const (
	NameNode  = "namenode"
	Secondary = "secondarynamenode"
	DataNode  = "datanode"
)

// service describes a server's systemd unit. Clients connect to the first of its ports.
type service struct {
	unit, command, title, heap string
	ports                      []int
}

// services returns the servers of a machine.
func (s Spec) services(on jvm.Node) []service {
	var all []service
	if on.Machine == s.NameNode.Machine {
		all = append(all, service{NameNodeUnit, NameNode, "NameNode", s.Heap, []int{NameNodePort, NameNodeHTTPPort}})
	}
	if on.Machine == s.secondary().Machine { // it loads the same fsimage, so it needs the same heap
		all = append(all, service{SecondaryUnit, Secondary, "Secondary NameNode", s.Heap, []int{SecondaryHTTPPort}})
	}
	if s.hasDataNode(on.Machine) {
		all = append(all, service{DataNodeUnit, DataNode, "DataNode", s.DataNodeHeap, []int{DataNodePort, DataNodeIPCPort, DataNodeHTTPPort}})
	}
	return all
}

// States returns the desired state of each machine, by machine name. If the spec fails [Validate], it returns a
// *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	s = s.WithDefaults()
	states := map[string]machine.State{}
	for _, on := range s.servers() {
		states[on.Machine] = s.state(on)
	}
	return states, nil
}

func (s Spec) state(on jvm.Node) machine.State {
	state := s.State(freeBytes)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, on.Machine
	state.Files = []machine.File{
		s.Layout.ConfigFile("core-site.xml", site(s.core())),
		s.Layout.ConfigFile("hdfs-site.xml", site(s.hdfs(on))),
		s.Layout.ConfigFile("log4j.properties", log4j),
	}
	state.Files[2].Early = true // the format step already needs the logging configuration
	if on.Machine == s.NameNode.Machine {
		leaving := s.Layout.ConfigFile("leaving", "")
		leaving.Path, leaving.Once = s.leavingFile(), true
		state.Files = append(state.Files, leaving)
	}
	var servers []jvm.Server
	for _, v := range s.services(on) {
		servers = append(servers, jvm.Server{Service: s.unit(v), Unit: v.unit, Heap: v.heap, Ports: v.ports})
	}
	on.Serve(&state, servers, systemd.PeersKey)
	s.filter().AddResolver(&state)
	return state
}

// unit returns a server's systemd unit. It sets a single environment variable, because machine.File.Live
// compares only the last line for each key.
func (s Spec) unit(v service) systemd.Service {
	unit := s.Unit("hdfs", v.command, "")
	unit.Description = fmt.Sprintf("HDFS %s of cluster %s", v.title, s.Cluster)
	unit.Environment = []systemd.Variable{{Name: "HADOOP_OPTS", Value: s.java(v.heap)}}
	unit.Always = true
	return s.filter().Restrict(unit)
}

// java returns the JVM options for a server that shares its machine with a broker.
func (s Spec) java(heap string) string {
	return "-Xmx" + systemd.JVMHeap(heap) + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData -Djava.io.tmpdir=" + s.Layout.TempDir
}

// filter returns the servers' packet filter. The clients come first, because a recovery reads the order of the
// machines from it.
func (s Spec) filter() systemd.Filter {
	peers := slices.Clone(s.Clients)
	for _, server := range s.servers() {
		peers = append(peers, server.Address)
	}
	return systemd.Filter{Component: Component, Peers: peers}
}
