package spark

import (
	"slices"
	"time"

	"weir/provision/component"
	"weir/provision/inventory"
)

// The names of the services.
const (
	MasterService = "spark-master"
	WorkerService = "spark-worker"
)

// JobKind is the kind of job that runs on Spark.
const JobKind = "spark"

// Descriptor describes Spark and the jobs that run on it. Neither keeps data on its machines, because
// checkpoints are stored in a shared file system.
func Descriptor() component.Descriptor {
	return component.Descriptor{
		Name: Component, Title: "Spark", Services: declaredServices, Release: Release, Alerts: alerts(),
		Resources: []component.Resource{
			{
				Kind: "Spark", Stage: component.Servers, Resumable: true,
				Outputs: map[string]any{"url": ""}, Placement: component.FromInputs(savedInputs.placement),
			},
			{
				Kind: "SparkJob", Stage: component.Clients, Resumable: true,
				Outputs: map[string]any{"unit": ""}, Placement: component.FromInputs(driverPlacement),
			},
		},
	}
}

func declaredServices(c inventory.Cluster, machine string) (all []inventory.Service) {
	s := c.Spark
	if s == nil {
		return nil
	}
	if machine == s.Master {
		all = append(all, inventory.Service{Name: MasterService, Unit: s.MasterUnit, Port: s.Port})
	}
	if slices.Contains(s.Workers, machine) {
		all = append(all, inventory.Service{Name: WorkerService, Unit: s.WorkerUnit, Port: s.WorkerPort})
	}
	return all
}

// savedInputs holds the Spark resource's inputs that list its machines.
type savedInputs struct {
	Nodes []component.Node `json:"nodes"`
}

func (in savedInputs) placement() []component.Placement { return component.UniformPlacement(in.Nodes) }

func driverPlacement(n component.Node) []component.Placement { return []component.Placement{{Node: n}} }

func alerts() []component.Alert {
	return []component.Alert{{
		Name: "SparkWorkerMissing", Component: Component, Expr: `weir_spark_workers < max_over_time(weir_spark_workers[1d]) or absent(weir_spark_workers)`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `The Spark master is unreachable or has lost workers in the last 24 hours.`,
		Next:        "ops verify --only spark",
		Runbook:     "docs/spark.md#operate-spark",
	}}
}
