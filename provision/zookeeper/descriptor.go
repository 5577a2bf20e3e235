package zookeeper

import (
	"cmp"

	"weir/provision/component"
	"weir/provision/inventory"
	"weir/provision/machine/layout"
)

// Descriptor describes the ensemble. It has no release, because it runs from Kafka's.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "ZooKeeper", Services: declaredServices,
		Resources: []component.Resource{{
			Kind: "ZooKeeper", Stage: component.Prerequisites, Resumable: true, Stateful: true,
			Outputs: map[string]any{"connect": []any{}}, Placement: component.FromInputs(savedInputs.placement),
		}},
	}
}

func declaredServices(c inventory.Cluster, machine string) []inventory.Service {
	z := c.ZooKeeper
	if z == nil {
		return nil
	}
	if _, ok := z.Members[machine]; !ok {
		return nil
	}
	return []inventory.Service{{Name: inventory.ZooKeeperService, Unit: z.Unit, Port: z.ClientPort, DataDirs: []string{z.DataDir}}}
}

// savedInputs holds the resource's inputs that locate its data.
type savedInputs struct {
	Members []component.Node `json:"members"`
	DataDir string           `json:"dataDir"`
}

func (in savedInputs) placement() []component.Placement {
	return component.UniformPlacement(in.Members, cmp.Or(in.DataDir, layout.Default(Component).DataDir))
}
