package job

import (
	"weir/provision/component"
	"weir/provision/inventory"
)

// Descriptor describes the jobs. Its services cover jobs of every kind.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: "jobs", Title: "jobs", Services: declaredServices,
		Resources: []component.Resource{{
			Kind: "Job", Stage: component.Clients, Resumable: true,
			Outputs: map[string]any{"unit": ""}, Placement: component.FromInputs(savedInputs.placement),
		}},
	}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	for _, j := range c.Jobs {
		if j.Machine == machine {
			all = append(all, inventory.Service{Name: j.Name, Unit: j.Unit, Job: true})
		}
	}
	return all
}

// savedInputs holds the resource's inputs that locate its data.
type savedInputs struct {
	component.Node
	Name     string   `json:"name"`
	DataDirs []string `json:"dataDirs"`
}

func (in savedInputs) placement() []component.Placement {
	return []component.Placement{{Node: in.Node, DataDirs: append([]string{Spec{Name: in.Name}.WithDefaults().StateDir}, in.DataDirs...)}}
}
