package component

import "encoding/json"

// Resource describes one of the provider's resource types.
type Resource struct {
	// Kind is the last part of the type's token, such as "Kafka".
	Kind  string
	Stage Stage
	// Resumable is true if the resource installs something on machines, and its state records the inputs from
	// before a failed change. A killed operation on it must be recorded, or its machines would be forgotten.
	Resumable bool
	// Outputs holds empty values for the required outputs of a resumable resource, by name.
	Outputs map[string]any
	// Stateful is true if the resource's servers hold the cluster's data, so that a plan warns before it
	// reinstalls all of them.
	Stateful bool
	// Phase is true if the resource is a phase of the update and manages no object. ops omits it from plans and counts.
	Phase bool
	// Placement returns the resource's machines from its inputs in a saved state. If some inputs cannot be
	// decoded, it returns an error and the machines that it found. It is nil if the resource is not resumable.
	Placement func(inputs json.RawMessage) ([]Placement, error)
}

// Type returns the resource's type token.
func (r Resource) Type() string { return "weir:index:" + r.Kind }

// ClusterType is the type token of the component resource that declares a whole cluster. Its children are the
// resources of the components.
const ClusterType = "weir:index:Cluster"

// Stage orders resource types. A resource may depend on resources of earlier stages, and on earlier resources
// of its component.
type Stage int

// The stages, in the order in which resources are created.
const (
	// Machines prepares the machines.
	Machines Stage = iota
	// Prerequisites installs the brokers' dependencies.
	Prerequisites
	// Servers installs the brokers, and servers that do not depend on topics.
	Servers
	// Topics creates the objects inside Kafka, including users.
	Topics
	// Clients installs the programs that use those objects.
	Clients
	// Observers installs the services that watch all others.
	Observers
	// Completion follows all other changes, except for removals.
	Completion
)

// Node is a machine in a resource's saved inputs. Its container flag is never encrypted, so it can be read from
// the state.
type Node struct {
	Machine    string `json:"machine"`
	Connection struct {
		Container bool `json:"container"`
	} `json:"connection"`
}

// Placement is a machine of a resource, with the data directories that stay there when the resource is removed
// without deleteData.
type Placement struct {
	Node
	DataDirs []string
}

// UniformPlacement returns a placement with the same data directories for each node.
func UniformPlacement(nodes []Node, dataDirs ...string) []Placement {
	var all []Placement
	for _, n := range nodes {
		all = append(all, Placement{n, dataDirs})
	}
	return all
}

// FromInputs returns a function for [Resource.Placement] that decodes the inputs into a T and calls place.
func FromInputs[T any](place func(T) []Placement) func(json.RawMessage) ([]Placement, error) {
	return func(inputs json.RawMessage) ([]Placement, error) {
		var in T
		err := json.Unmarshal(inputs, &in)
		return place(in), err
	}
}
