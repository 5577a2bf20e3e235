package kafka

import (
	"cmp"

	"weir/provision/component"
	"weir/provision/inventory"
	"weir/provision/layout"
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
		},
	}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	k := c.Kafka
	if k == nil {
		return nil
	}
	if _, ok := k.Brokers[machine]; ok {
		all = append(all, inventory.Service{Name: inventory.KafkaService, Unit: k.Unit, Port: k.Port, DataDirs: append([]string{k.DataDir}, k.MoreDataDirs...)})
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
	// Controllers lists the dedicated controllers, and ControllerDataDir is their metadata directory.
	Controllers       []component.Node `json:"controllers"`
	ControllerDataDir string           `json:"controllerDataDir"`
}

func (in savedInputs) placement() []component.Placement {
	logDirs := append([]string{cmp.Or(in.DataDir, layout.Default(Component).DataDir)}, in.MoreDataDirs...)
	metadataDir := cmp.Or(in.ControllerDataDir, layout.Default("kafka-controller").DataDir)
	return append(component.UniformPlacement(in.Brokers, logDirs...), component.UniformPlacement(in.Controllers, metadataDir)...)
}
