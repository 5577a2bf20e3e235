package jobs

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	shared "weir/provision/component"
)

// LocalStateFile returns the path of a stack's state file when the state is stored in the project.
func LocalStateFile(root, project, stack string) string {
	return filepath.Join(root, config.WorkDir, "state", ".pulumi", "stacks", project, stack+".json")
}

// PortsOfStack is like PortsIn, but finds the state file in the project directory root, regardless of the project's
// name.
func (comp Component) PortsOfStack(root, stack string) map[string]int {
	files, _ := filepath.Glob(LocalStateFile(root, "*", stack))
	if len(files) != 1 {
		return nil
	}
	return comp.PortsIn(files[0])
}

// Stored is a resource in a stack's state, with the inputs from which a job's metrics port is derived.
type Stored struct {
	Type string
	// Parent is the URN of the resource's parent.
	Parent string
	Inputs struct {
		Name, Cluster string
		Args          []string
		// Number is the offset from the first metrics port, for a job that has no flag for its port.
		Number int
	}
}

// PortsIn returns the jobs' metrics ports from a stack's state file, keyed by job name. The result is empty if
// the file does not exist, for example before the first ops up.
func (comp Component) PortsIn(state string) map[string]int { return comp.PortsOfCluster(state, "", "") }

// PortsOfCluster is like PortsIn for the jobs of a Cluster resource, which is "" for the cluster in the stack file. It also
// matches jobs by the cluster's name, unless that is "", because the resource may have been renamed.
func (comp Component) PortsOfCluster(state, resource, cluster string) map[string]int {
	text, err := os.ReadFile(state)
	if err != nil {
		return nil
	}
	var saved struct {
		Checkpoint struct {
			Latest struct{ Resources []Stored }
		}
	}
	// Inputs of other types are skipped. A corrupt state is reported by the commands that modify it.
	_ = json.Unmarshal(text, &saved)
	ports := map[string]int{}
	for _, r := range saved.Checkpoint.Latest.Resources {
		if _, parent, _ := strings.Cut(r.Parent, shared.ClusterType+"::"); parent != resource && (cluster == "" || r.Inputs.Cluster != cluster) {
			continue
		}
		for _, runner := range comp.allRunners() {
			if port, ok := runner.StoredPort(r); ok {
				ports[r.Inputs.Name] = port
			}
		}
	}
	return ports
}

func portOf(address string) (int, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}
