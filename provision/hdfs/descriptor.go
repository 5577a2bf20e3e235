package hdfs

import (
	"time"

	"weir/provision/component"
	"weir/provision/inventory"
	"weir/provision/machine/layout"
)

// Descriptor describes HDFS.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "HDFS", Services: declaredServices, Release: Release, Alerts: alerts(),
		Resources: []component.Resource{{
			Kind: "Hdfs", Stage: component.Servers, Resumable: true, Stateful: true,
			Outputs: map[string]any{"uri": ""}, Placement: component.FromInputs(savedInputs.placement),
		}},
	}
}

func declaredServices(c inventory.Cluster, machine string) []inventory.Service {
	if c.HDFS == nil {
		return nil
	}
	return inventory.ServicesOf(c.HDFS.Servers, machine, c.HDFS.DataDirs)
}

// savedInputs holds the resource's inputs that locate its data.
type savedInputs struct {
	NameNode  component.Node   `json:"nameNode"`
	DataNodes []component.Node `json:"dataNodes"`
	DataDirs  []string         `json:"dataDirs"`
}

func (in savedInputs) placement() []component.Placement {
	dirs := layout.Layout{}.On(in.DataDirs...).Or(layout.Default(Component)).DataDirs()
	return component.UniformPlacement(append([]component.Node{in.NameNode}, in.DataNodes...), dirs...)
}

func alerts() []component.Alert {
	return []component.Alert{
		{
			Name: "HdfsBlocksMissing", Component: Component, Expr: `weir_hdfs_blocks_missing > 0`, For: time.Minute, Severity: component.Critical,
			Description: `{{ $value }} HDFS blocks have no replica on a live DataNode. The affected files cannot be read.`,
			Next:        "ops verify --only hdfs",
			Runbook:     "docs/spark.md#hdfs-maintenance-and-recovery",
		},
		{
			Name: "HdfsBlocksUnderReplicated", Component: Component, Expr: `weir_hdfs_blocks_under_replicated > 0 or absent(weir_hdfs_datanodes)`, For: 15 * time.Minute, Severity: component.Warning,
			Description: `HDFS has been unreachable or has had under-replicated blocks for 15 minutes.`,
			Next:        "ops verify --only hdfs",
			Runbook:     "docs/spark.md#hdfs-maintenance-and-recovery",
		},
	}
}
