package spark

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/systemd"
	"weir/provision/remote/address"
)

// freeBytes is the disk space required for the executors' spill files and the jobs' jars.
const freeBytes = 1 << 30

// Names that States writes and Read reads back.
const (
	defaultsFile = "spark-defaults.conf"
	coresOption  = "--cores"
	memoryOption = "--memory"
)

// States returns the desired state of each machine, by machine name. If the spec fails [Validate], it returns a
// *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	s = s.WithDefaults()
	states := map[string]machine.State{}
	for _, n := range s.Nodes {
		states[n.Machine] = s.state(n)
	}
	return states, nil
}

func (s Spec) state(on jvm.Node) machine.State {
	state := s.State(freeBytes)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, on.Machine
	state.Releases[0].Fixed = machine.Fixed{} // the version can change freely, because no data outlives it
	for i := range state.Directories {
		state.Directories[i].Data = false // checkpoints are stored elsewhere
	}
	settings := s.Layout.ConfigFile(defaultsFile, s.defaults().String())
	settings.Owner, settings.Group, settings.Mode = s.Layout.User, s.Layout.User, 0o600 // the file contains the shared secret
	state.Files = []machine.File{settings, s.Layout.ConfigFile("log4j2.properties", log4j2)}
	on.Serve(&state, s.services(on))
	return state
}

// services returns a machine's services, starting with the master.
func (s Spec) services(on jvm.Node) []jvm.Server {
	var all []jvm.Server
	if on.Machine == s.Master {
		all = append(all, s.service(on, MasterUnit, "master", MasterPort, s.port(masterConsoleKey, MasterConsolePort)))
	}
	if slices.Contains(s.Workers, on.Machine) {
		worker := s.service(on, WorkerUnit, "worker", WorkerPort, s.port(workerConsoleKey, WorkerConsolePort))
		worker.Command = append(worker.Command, "--work-dir", s.Layout.DataDir+"/work")
		if s.Cores > 0 {
			worker.Command = append(worker.Command, coresOption, strconv.Itoa(s.Cores))
		}
		if s.Memory != "" {
			worker.Command = append(worker.Command, memoryOption, systemd.JVMHeap(s.Memory))
		}
		worker.Command = append(worker.Command, s.URL())
		if on.Machine == s.Master {
			worker.After = []string{MasterUnit}
		}
		all = append(all, worker)
	}
	return all
}

func (s Spec) service(on jvm.Node, unit, part string, port int, console string) jvm.Server {
	v := jvm.Server{Service: s.Unit("spark", part, ""), Unit: unit, Heap: s.Heap, Ports: []int{port}}
	if n, err := strconv.Atoi(console); err == nil {
		v.Ports = append(v.Ports, n)
	}
	v.Command = append(v.Command, "--host", host(on.Address), "--port", strconv.Itoa(port))
	v.Description = fmt.Sprintf("Spark %s of cluster %s", part, s.Cluster)
	v.Environment = append(environment(s.Layout.ConfigDir, s.Layout.DataDir), systemd.Variable{Name: "SPARK_OPTS", Value: "-Xmx" + systemd.JVMHeap(s.Heap) + " " + s.java()})
	return v
}

// host formats an address for Spark, with an IPv6 address in brackets.
func host(a string) string { return strings.TrimSuffix(address.WithPort(a, 0), ":0") }

// java returns the JVM options for the master and workers.
func (s Spec) java() string {
	return s.JVMOptions + " -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData -Djava.io.tmpdir=" + s.Layout.TempDir
}

// environment returns the environment variables for services and drivers. The web UIs have no authentication,
// so SPARK_LOCAL_IP binds them to localhost. HDFS trusts the username in HADOOP_USER_NAME.
func environment(configDir, dataDir string) []systemd.Variable {
	return []systemd.Variable{
		{Name: "SPARK_CONF_DIR", Value: configDir}, {Name: "SPARK_LOCAL_IP", Value: "127.0.0.1"}, {Name: "HADOOP_USER_NAME", Value: hadoopUser},
		{Name: "SPARK_LOCAL_DIRS", Value: dataDir + "/local"},
	}
}

// hadoopUser owns Spark's directory in HDFS.
const hadoopUser = "spark"
