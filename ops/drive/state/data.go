package state

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"weir/provision/hdfs"
	"weir/provision/job"
	"weir/provision/layout"
)

// inputs holds the parts of a component's declaration that say what it has on its machines, and whether its data is
// deleted with it.
type inputs struct {
	DeleteData bool `json:"deleteData"`
	server
	Brokers []server `json:"brokers"`
	Members []server `json:"members"`
	// NameNode and DataNodes are those of HDFS.
	NameNode  server   `json:"nameNode"`
	DataNodes []server `json:"dataNodes"`
	// Controllers lists Kafka's dedicated controllers.
	Controllers []server `json:"controllers"`
	// Nodes are watched machines, Home the one with Prometheus.
	Nodes []server `json:"nodes"`
	Home  string   `json:"home"`

	Name    string `json:"name"`
	DataDir string `json:"dataDir"`
	// MoreDataDirs are a broker's further ones.
	MoreDataDirs []string `json:"moreDataDirs"`
	// DataDirs lists those of HDFS.
	DataDirs []string `json:"dataDirs"`
	// ControllerDataDir is the metadata directory of dedicated controllers.
	ControllerDataDir string `json:"controllerDataDir"`
	Machines          map[string]struct {
		Users []string `json:"users"`
	} `json:"machines"`
}

// server is a machine of a component. That it is a container is no secret.
type server struct {
	Machine    string `json:"machine"`
	Connection struct {
		Container bool `json:"container"`
	} `json:"connection"`
}

// inputs returns what the resource declares, as far as it can be read.
func (r Resource) inputs() (in inputs, err error) {
	if r.Inputs != nil {
		err = json.Unmarshal(r.Inputs, &in)
	}
	return in, err
}

// machines returns the component's machines, containers left out.
func (in inputs) machines() []string {
	all := nonContainers(slices.Concat(in.withData(), in.Controllers, in.Nodes))
	slices.Sort(all)
	return slices.Compact(all)
}

// withData returns the machines with the component's data, dedicated controllers left out.
func (in inputs) withData() []server {
	all := slices.Concat([]server{in.server, in.NameNode}, in.Brokers, in.Members, in.DataNodes)
	for _, n := range in.Nodes {
		if n.Machine == in.Home {
			all = append(all, n)
		}
	}
	return all
}

// own returns the machines of servers that are not containers.
func nonContainers(servers []server) []string {
	var all []string
	for _, m := range servers {
		if m.Machine != "" && !m.Connection.Container {
			all = append(all, m.Machine)
		}
	}
	return all
}

// DataGoes names the machines, containers left out, whose data a removal of the stack deletes once that was confirmed:
// those of components to which deleteData was applied.
func (s State) MachinesLosingData() []string {
	machines := map[string]bool{}
	for _, r := range s.Resources {
		if !strings.HasPrefix(r.Type, "weir:") {
			continue
		}
		in, err := r.inputs()
		if err != nil {
			machines[r.Type+" (its state cannot be read)"] = true // to be asked for nothing is the lesser harm
		}
		if !in.DeleteData || r.Kind() == "Topic" {
			continue
		}
		for _, m := range in.machines() {
			machines[m] = true
		}
	}
	return slices.Sorted(maps.Keys(machines))
}

// dataDirs returns the component's data directories.
func (r Resource) dataDirs(in inputs) []string {
	switch r.Kind() {
	case "ZooKeeper":
		return []string{cmp.Or(in.DataDir, layout.Default("zookeeper").DataDir)}
	case "Kafka":
		return append([]string{cmp.Or(in.DataDir, layout.Default("kafka").DataDir)}, in.MoreDataDirs...)
	case "Hdfs":
		return layout.Layout{}.On(in.DataDirs...).Or(layout.Default(hdfs.Component)).DataDirs()
	case "Monitoring":
		return []string{layout.Default("monitoring").DataDir}
	case "Job":
		return []string{job.Spec{Name: in.Name}.WithDefaults().StateDir}
	}
	return nil
}

// controllerDir is the default metadata directory of a dedicated controller.
var controllerDir = layout.Default("kafka-controller").DataDir

// Remains says what a removal of the stack leaves on each machine, containers left out: data directories, and "user NAME"
// for each user. deleteData says that it was confirmed that data may go, where deleteData was applied.
func (s State) Remains(deleteData bool) map[string][]string {
	left := map[string][]string{}
	for _, r := range s.Resources {
		in, err := r.inputs()
		if err != nil || !strings.HasPrefix(r.Type, "weir:") {
			continue
		}
		if stays := !(deleteData && in.DeleteData); stays {
			for _, m := range nonContainers(in.Controllers) {
				left[m] = append(left[m], cmp.Or(in.ControllerDataDir, controllerDir))
			}
			if dirs := r.dataDirs(in); len(dirs) > 0 {
				for _, m := range nonContainers(in.withData()) {
					left[m] = append(left[m], dirs...)
				}
			}
		}
		for _, m := range in.machines() {
			for _, user := range in.Machines[m].Users {
				left[m] = append(left[m], "user "+user)
			}
		}
	}
	for m, what := range left {
		slices.Sort(what)
		left[m] = slices.Compact(what)
	}
	return left
}
