// Package drift reports how machines differ from their last applied state.
//
// It only formats the results of a refresh. The provider inspects the machines and computes the differences;
// this package makes no requests.
package drift

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/drive/event"
	"weir/provision/inventory"
	"weir/provision/kafka"
)

// Report describes the drift found in a stack. Later versions only add fields.
type Report struct {
	Stack string `json:"stack"`
	// Drifted is true if anything differs or could not be inspected.
	Drifted bool `json:"drifted"`
	// Machines lists every inspected machine, sorted by name.
	Machines []Machine `json:"machines"`
	// Cluster lists the differences that are not specific to a machine, such as those in topics.
	Cluster []Difference `json:"cluster"`

	grown []grownTopic
}

// Machine lists the differences found on one machine.
type Machine struct {
	Name string `json:"name"`
	// Unreachable is the reason that the machine could not be inspected. If it is set, the machine's drift is
	// unknown.
	Unreachable string       `json:"unreachable,omitempty"`
	Differences []Difference `json:"differences"`
}

// Difference is one deviation from the last applied state.
type Difference struct {
	// Component is the component that differs, such as "host", "kafka", "zookeeper", or "job-NAME" for a job.
	Component string `json:"component"`
	// Kind and Target identify the object, such as "file" and its path, or "service" and its unit.
	Kind   string `json:"kind"`
	Target string `json:"target"`
	// Found is the observed value, and Expected is the applied value.
	Found    string `json:"found"`
	Expected string `json:"expected"`
	// Diff is a unified diff of the text, as printed by diff -u.
	Diff string `json:"diff,omitempty"`

	// needsRevert is true for a manual change of a topic, which a plain repair keeps.
	needsRevert bool
}

// outputs holds the resource outputs that this package reads, across all resource types.
type outputs struct {
	Machine  string `json:"machine"`
	Name     string `json:"name"`
	Power    string `json:"power"`
	Machines map[string]struct {
		Unreachable string `json:"unreachable"`
	} `json:"machines"`
	Unreachable string                  `json:"unreachable"`
	Drift       map[string][]Difference `json:"drift"`
	// Partitions is a topic's observed partition count, and Applied holds the count of the last update.
	Partitions int `json:"partitions"`
	Applied    *struct {
		Partitions int `json:"partitions"`
	} `json:"applied"`
}

// Right, User, Quota and Setting are the kinds of unmanaged objects in a cluster. The other constants are the
// matching Expected values.
const (
	ACL               = "right"
	User              = "user"
	Quota             = "quota"
	Setting           = "setting"
	Undeclared        = "no such ACL (undeclared)"
	Unknown           = "no such user (undeclared)"
	Unlimited         = "no such quota (undeclared)"
	UndeclaredSetting = "no such setting (undeclared)"
)

// Quotas returns the last applied quotas, keyed by the users' names in Kafka.
func Quotas(resources []event.Resource) map[string]map[string]float64 {
	all := map[string]map[string]float64{}
	for _, r := range resources {
		var out struct {
			Name    string
			Applied struct{ Quotas map[string]float64 }
		}
		if text, err := json.Marshal(r.Outputs); err == nil && r.Type == "User" && json.Unmarshal(text, &out) == nil {
			all[out.Name] = out.Applied.Quotas
		}
	}
	return all
}

// Settings returns the dynamic configs that ops up last applied to running brokers, keyed by broker ID.
func Settings(resources []event.Resource, k inventory.Kafka) map[int32]map[string]string {
	spec := kafka.Spec{Version: k.Version, Mode: kafka.Mode(k.Mode)}
	for machine, id := range k.Brokers {
		spec.Brokers = append(spec.Brokers, kafka.Broker{Machine: machine, ID: id})
	}
	for _, r := range resources {
		var out struct {
			Config    map[string]string
			Plain     bool
			Overrides []kafka.Override
		}
		if text, err := json.Marshal(r.Outputs); err == nil && r.Type == "Kafka" && json.Unmarshal(text, &out) == nil {
			spec.Config, spec.Plain, spec.Overrides = out.Config, out.Plain, out.Overrides
		}
	}
	return kafka.Dynamic(spec)
}

// New builds a stack's drift report from its refreshed resources and any additional cluster-level differences.
func New(stack string, resources []event.Resource, others ...Difference) (Report, error) {
	b := builder{machines: map[string]*Machine{}, cluster: append([]Difference{}, others...)}
	for _, r := range resources {
		if err := b.add(r); err != nil {
			return Report{}, fmt.Errorf("%s %s: %w", r.Type, r.Name, err)
		}
	}
	return b.report(stack), nil
}

type builder struct {
	machines map[string]*Machine
	cluster  []Difference
	grown    []grownTopic
}

// grownTopic is a topic that has more partitions than the last update applied.
type grownTopic struct {
	name       string
	partitions int
}

func (b *builder) machine(name string) *Machine {
	if b.machines[name] == nil {
		b.machines[name] = &Machine{Name: name, Differences: []Difference{}}
	}
	return b.machines[name]
}

func (b *builder) add(r event.Resource) error {
	text, err := json.Marshal(r.Outputs)
	if err != nil {
		return err
	}
	var out outputs
	if err := json.Unmarshal(text, &out); err != nil {
		return fmt.Errorf("decode the provider's response: %w", err)
	}
	switch r.Type {
	case "Machine":
		b.container(r, out)
	case "Topic", "User":
		b.addClusterResource(r, out)
	default:
		b.component(r, out)
	}
	return nil
}

// container adds a container machine.
func (b *builder) container(r event.Resource, out outputs) {
	m, found := b.machine(r.Name), out.Power
	if r.Gone {
		found = "gone"
	}
	if found != "running" {
		m.Differences = append(m.Differences, Difference{Component: "machine", Kind: "container", Target: r.Name, Found: found, Expected: "running"})
	}
}

// addClusterResource adds a topic or a user, which does not belong to any machine.
func (b *builder) addClusterResource(r event.Resource, out outputs) {
	kind := strings.ToLower(r.Type)
	add := func(found, expected string) {
		b.cluster = append(b.cluster, Difference{Component: kind + "s", Kind: kind, Target: r.Name, Found: found, Expected: expected})
	}
	switch {
	case r.Gone:
		add("gone", "the "+kind+" to exist")
	case out.Unreachable != "":
		add("could not be inspected: "+out.Unreachable, "a response from a broker")
	}
	for _, list := range out.Drift {
		for _, d := range list {
			d.Component, d.Target = kind+"s", r.Name
			d.needsRevert = r.Type == "Topic"
			b.cluster = append(b.cluster, d)
		}
	}
	if len(out.Drift) > 0 && out.Applied != nil && out.Partitions > out.Applied.Partitions {
		b.grown = append(b.grown, grownTopic{name: r.Name, partitions: out.Partitions})
	}
}

func (b *builder) component(r event.Resource, out outputs) {
	component := strings.ToLower(r.Type)
	if r.Type == "Job" {
		component = "job-" + r.Name
	}
	for name, shown := range out.Machines {
		if m := b.machine(name); shown.Unreachable != "" {
			m.Unreachable = shown.Unreachable
		}
	}
	for name, list := range out.Drift {
		differences := &b.cluster // the empty name stands for no machine
		if name != "" {
			differences = &b.machine(name).Differences
		}
		for _, d := range list {
			d.Component = component
			*differences = append(*differences, d)
		}
	}
}

func (b *builder) report(stack string) Report {
	r := Report{Stack: stack, Machines: []Machine{}, Cluster: b.cluster, Drifted: len(b.cluster) > 0, grown: b.grown}
	for _, m := range b.machines {
		r.Machines = append(r.Machines, *m)
		r.Drifted = r.Drifted || m.Unreachable != "" || len(m.Differences) > 0
	}
	slices.SortFunc(r.Machines, func(a, b Machine) int { return strings.Compare(a.Name, b.Name) })
	return r
}

// Count returns the total number of differences on the machines and in the cluster.
func (r Report) Count() int {
	n := len(r.Cluster)
	for _, m := range r.Machines {
		n += len(m.Differences)
	}
	return n
}
