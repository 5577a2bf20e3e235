package host

import "weir/provision/component"

// Descriptor describes the machines themselves: the containers that weir creates, and the operating system
// settings of every machine.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: "machines", Title: "machines",
		Resources: []component.Resource{
			{Kind: "Machine", Stage: component.Machines},
			{Kind: "Instances", Stage: component.Machines},
			{Kind: "Preflight", Stage: component.Machines, Phase: true},
			{Kind: "Host", Stage: component.Machines, Resumable: true, Placement: component.FromInputs(placement)},
		},
	}
}

func placement(n component.Node) []component.Placement { return []component.Placement{{Node: n}} }
