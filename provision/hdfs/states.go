package hdfs

import (
	"fmt"
	"net/netip"
	"slices"

	"weir/provision/jvm"
	"weir/provision/machine"
	"weir/provision/systemd"
)

// freeBytes is room for the first blocks: a file takes up to 128 MiB a block.
const freeBytes = 1 << 30

// The kinds of servers, as [Spec.Services] calls them: the commands of bin/hdfs.
const (
	NameNode  = "namenode"
	Secondary = "secondarynamenode"
	DataNode  = "datanode"
)

// service is a server as systemd runs it. Clients use the first of its ports.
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
	if on.Machine == s.secondary().Machine { // it reads the same image
		all = append(all, service{SecondaryUnit, Secondary, "Secondary NameNode", s.Heap, []int{SecondaryHTTPPort}})
	}
	if s.hasDataNode(on.Machine) {
		all = append(all, service{DataNodeUnit, DataNode, "DataNode", s.DataNodeHeap, []int{DataNodePort, DataNodeIPCPort, DataNodeHTTPPort}})
	}
	return all
}

// States returns what each machine should be, by name. A spec that Validate finds fault with is
// a *problem.Error.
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
	state.Files[2].Early = true // formatting logs, too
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
	return state
}

// unit returns the unit of a server. It has a single variable: machine.File.Live compares only the
// last line of each name.
func (s Spec) unit(v service) systemd.Service {
	unit := s.Unit("hdfs", v.command, "")
	unit.Description = fmt.Sprintf("HDFS %s of cluster %s", v.title, s.Cluster)
	unit.Environment = []systemd.Variable{{Name: "HADOOP_OPTS", Value: s.java(v.heap)}}
	unit.Always, unit.Peers = true, s.peers()
	return unit
}

// java returns the JVM options of a server that shares its machine with a broker.
func (s Spec) java(heap string) string {
	return "-Xmx" + heap + " -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData -Djava.io.tmpdir=" + s.Layout.TempDir
}

// peers returns the addresses for systemd's filter, or none if it cannot be used.
func (s Spec) peers() []string {
	if !s.Closed() {
		return nil
	}
	return s.Clients
}

// Closed reports whether systemd is told to accept packets from [Spec.Clients] only. It takes IP
// addresses, not names.
func (s Spec) Closed() bool {
	return len(s.Clients) > 0 && !slices.ContainsFunc(s.Clients, func(a string) bool {
		_, err := netip.ParseAddr(a)
		return err != nil
	})
}
