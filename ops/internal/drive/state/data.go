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

// inputs holds the parts of a component's inputs that describe its machines and data, and whether the data is
// deleted with it.
type inputs struct {
	DeleteData bool `json:"deleteData"`
	server
	Brokers []server `json:"brokers"`
	Members []server `json:"members"`
	// NameNode and DataNodes are the HDFS servers.
	NameNode  server   `json:"nameNode"`
	DataNodes []server `json:"dataNodes"`
	// Controllers lists Kafka's dedicated controllers.
	Controllers []server `json:"controllers"`
	// Nodes lists the monitored machines, and Home is the one that runs Prometheus.
	Nodes []server `json:"nodes"`
	Home  string   `json:"home"`

	Name    string `json:"name"`
	DataDir string `json:"dataDir"`
	// MoreDataDirs lists a broker's additional log directories.
	MoreDataDirs []string `json:"moreDataDirs"`
	// DataDirs lists the HDFS data directories.
	DataDirs []string `json:"dataDirs"`
	// ControllerDataDir is the metadata directory of dedicated controllers.
	ControllerDataDir string `json:"controllerDataDir"`
	Machines          map[string]struct {
		Users []string `json:"users"`
	} `json:"machines"`
}

// server is one of a component's machines. Its container flag is never encrypted, so it can be read from the
// state.
type server struct {
	Machine    string `json:"machine"`
	Connection struct {
		Container bool `json:"container"`
	} `json:"connection"`
}

// inputs decodes as much of the resource's inputs as possible.
func (r Resource) inputs() (in inputs, err error) {
	if r.Inputs != nil {
		err = json.Unmarshal(r.Inputs, &in)
	}
	return in, err
}

// machines returns the component's machines, excluding containers.
func (in inputs) machines() []string {
	all := nonContainers(slices.Concat(in.withData(), in.Controllers, in.Nodes))
	slices.Sort(all)
	return slices.Compact(all)
}

// withData returns the machines that hold the component's data, excluding dedicated controllers.
func (in inputs) withData() []server {
	all := slices.Concat([]server{in.server, in.NameNode}, in.Brokers, in.Members, in.DataNodes)
	for _, n := range in.Nodes {
		if n.Machine == in.Home {
			all = append(all, n)
		}
	}
	return all
}

// nonContainers returns the names of the servers' machines that are not containers.
func nonContainers(servers []server) []string {
	var all []string
	for _, m := range servers {
		if m.Machine != "" && !m.Connection.Container {
			all = append(all, m.Machine)
		}
	}
	return all
}

// MachinesLosingData returns the machines, excluding containers, whose data a confirmed removal of the stack
// would delete. These are the machines of components with deleteData applied.
func (s State) MachinesLosingData() []string {
	machines := map[string]bool{}
	for _, r := range s.Resources {
		if !strings.HasPrefix(r.Type, "weir:") {
			continue
		}
		in, err := r.inputs()
		if err != nil {
			machines[r.Type+" (unreadable state)"] = true // an unnecessary prompt is better than deleting data silently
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

// Remains returns the items that removing the stack leaves on each machine, excluding containers: data
// directories, and "user NAME" for each system user. deleteData is true if the user confirmed deleting the data
// of components with deleteData applied.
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
