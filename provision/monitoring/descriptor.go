package monitoring

import (
	"weir/provision/component"
	"weir/provision/inventory"
)

// Descriptor describes Prometheus, the exporters and the brokers' metrics agent.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "monitoring", Services: declaredServices, Release: AgentRelease,
		Resources: []component.Resource{
			{Kind: "Metrics", Stage: component.Prerequisites, Resumable: true, Placement: component.FromInputs(savedInputs.placement)},
			{Kind: "Monitoring", Stage: component.Observers, Resumable: true, Placement: component.FromInputs(savedInputs.placement)},
		},
	}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	if m := c.Monitoring; m != nil && m.Machine == machine && m.Exporter != "" { // not optional, because most alerts depend on the exporter
		all = append(all, inventory.Service{Name: inventory.ExporterService, Unit: m.Exporter})
	}
	for _, v := range inventory.ServicesOf(c.Watchers, machine, nil) {
		v.Optional = v.Name != inventory.ExporterService
		all = append(all, v)
	}
	return all
}

// savedInputs holds the inputs of both resources that locate their data.
type savedInputs struct {
	Nodes []component.Node `json:"nodes"`
	// Home and SecondHome are the machines that run Prometheus. They are empty for the Metrics resource, which has
	// no data.
	Home       string `json:"home"`
	SecondHome string `json:"secondHome"`
}

func (in savedInputs) placement() []component.Placement {
	all := component.UniformPlacement(in.Nodes)
	for i := range all {
		if all[i].Machine == in.Home || all[i].Machine == in.SecondHome {
			all[i].DataDirs = []string{home}
		}
	}
	return all
}
