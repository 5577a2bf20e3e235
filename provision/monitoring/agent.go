package monitoring

import (
	_ "embed"
	"path"
	"slices"
	"sync"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/release"
	"weir/provision/remote/address"
)

const (
	// AgentComponent is the name under which the JMX agents appear in a machine's manifest.
	AgentComponent = "metrics"
	// AgentName and AgentVersion identify the JMX exporter agent's release.
	AgentName    = "jmx-agent"
	AgentVersion = "1.0.1"

	agentDir    = "/etc/weir/" + AgentComponent
	agentConfig = agentDir + "/kafka.yaml"
	agentJar    = "libs/jmx_prometheus_javaagent-" + AgentVersion + ".jar"
)

// agentRules selects the metrics that the agent exposes.
//
//go:embed agent.yaml
var agentRules string

// AgentTarget returns the Prometheus job name and the metrics port for a broker or controller unit.
func AgentTarget(unit string) (job string, port int) {
	if unit == kafka.ControllerUnit {
		return "controller", 9392
	}
	return "kafka", 9391
}

//go:generate go run ../release/lockgen -name jmx-agent -version 1.0.1 -o ../release/locks/jmx-agent-1.0.1.yaml io.prometheus.jmx:jmx_prometheus_javaagent:1.0.1

// AgentRelease returns the lock for the agent, which is a single jar.
var AgentRelease = sync.OnceValues(func() (release.Lock, error) { return release.Named(AgentName, AgentVersion) })

// Agents describes the JMX agents that expose the metrics of brokers and controllers.
type Agents struct {
	Cluster string
	Nodes   []Node
	// Release is the agent's release.
	Release machine.Release
}

// Node is a machine that runs Kafka servers.
type Node struct {
	Machine string
	// Listen is the local address on which the metrics are served.
	Listen string
	// Units lists the machine's broker and controller units.
	Units []string
}

// States returns the desired state of each machine, by machine name. The agent is configured in a systemd
// drop-in rather than in the unit itself, so adding it restarts nothing and takes effect at the server's next
// start. It is set only in the unit's environment, because command-line tools would otherwise try to bind the
// same port.
func (a Agents) States() map[string]machine.State {
	states := map[string]machine.State{}
	for _, n := range a.Nodes {
		s := machine.State{
			Cluster: a.Cluster, Component: AgentComponent, Machine: n.Machine,
			Directories: []machine.Directory{{Path: agentDir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true}},
			Files:       []machine.File{{Path: agentConfig, Owner: "root", Group: "root", Mode: 0o644, Content: agentRules}},
			Releases:    []machine.Release{a.Release},
			Requires:    machine.Requirements{Ports: map[string][]int{}},
		}
		for _, unit := range slices.Sorted(slices.Values(n.Units)) {
			_, port := AgentTarget(unit)
			s.Requires.Ports[unit] = []int{port}
			s.Directories = append(s.Directories, machine.Directory{Path: dropInDir(unit), Owner: "root", Group: "root", Mode: 0o755})
			s.Files = append(s.Files, a.dropIn(unit, n.Listen))
		}
		states[n.Machine] = s
	}
	return states
}

func dropInDir(unit string) string { return machine.UnitDir + "/" + unit + ".d" }

// dropIn returns a drop-in that loads the agent through JDK_JAVA_OPTIONS. Since Java 9, the launcher reads that
// variable in addition to all others, so the user's JVM options are unaffected.
func (a Agents) dropIn(unit, listen string) machine.File {
	_, port := AgentTarget(unit)
	option := "-javaagent:" + path.Join(a.Release.Link(), agentJar) + "=" + address.WithPort(listen, port) + ":" + agentConfig
	return machine.File{
		Path: dropInDir(unit) + "/weir-metrics.conf", Owner: "root", Group: "root", Mode: 0o644,
		Content: "# Written by weir; changes by hand are undone.\n[Service]\nEnvironment=\"JDK_JAVA_OPTIONS=" + option + "\"\n",
	}
}
