package kafka

import (
	"cmp"

	"weir/provision/component"
	"weir/provision/inventory"
	"weir/provision/machine/layout"
)

// Descriptor describes the brokers and controllers, with their topics and users. The stack file selects the
// release.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "Kafka", Services: declaredServices,
		Resources: []component.Resource{
			{
				Kind: "Kafka", Stage: component.Servers, Resumable: true, Stateful: true,
				Outputs: map[string]any{"bootstrap": []any{}}, Placement: component.FromInputs(savedInputs.placement),
			},
			{Kind: "Topic", Stage: component.Topics},
			{Kind: "User", Stage: component.Topics},
			{Kind: "Rebalance", Stage: component.Completion, Phase: true},
			{Kind: "Verification", Stage: component.Completion, Phase: true},
		},
	}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	k := c.Kafka
	if k == nil {
		return nil
	}
	if _, ok := k.Brokers[machine]; ok {
		all = append(all, inventory.Service{Name: inventory.KafkaService, Unit: k.Unit, Port: k.Port, DataDirs: k.LogDirs(machine)})
	}
	if q := k.Controllers; q.Has(machine) {
		all = append(all, inventory.Service{Name: inventory.ControllerService, Unit: q.Unit, Port: q.Port, DataDirs: []string{q.DataDir}})
	}
	return all
}

// savedInputs holds the Kafka resource's inputs that locate its data.
type savedInputs struct {
	Brokers      []component.Node `json:"brokers"`
	DataDir      string           `json:"dataDir"`
	MoreDataDirs []string         `json:"moreDataDirs"`
	Overrides    []Override       `json:"overrides"`
	// Controllers lists the dedicated controllers, and ControllerDataDir is their metadata directory.
	Controllers       []component.Node `json:"controllers"`
	ControllerDataDir string           `json:"controllerDataDir"`
}

func (in savedInputs) placement() []component.Placement {
	spec := Spec{Overrides: in.Overrides}
	spec.Layout = layout.Layout{DataDir: in.DataDir, MoreDataDirs: in.MoreDataDirs}
	var all []component.Placement
	for _, b := range in.Brokers {
		all = append(all, component.Placement{Node: b, DataDirs: spec.LogDirs(b.Machine)})
	}
	metadataDir := cmp.Or(in.ControllerDataDir, layout.Default("kafka-controller").DataDir)
	return append(all, component.UniformPlacement(in.Controllers, metadataDir)...)
}
