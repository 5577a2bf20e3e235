// Package spark is the component for the spark section of the stack file, and runs the jobs of kind spark.
package spark

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/spark"
)

// Component is the descriptor of the spark section.
type Component struct{}

// Configured reports whether the config has the spark section.
func (Component) Configured(c config.Config) bool { return c.Spark != nil }

var (
	_ component.Monitored = Component{}
	_ jobs.Platform       = Component{}
)

// Roles returns the master and the workers.
func (Component) Roles(c config.Config) []component.Role {
	return []component.Role{{Key: "spark.master", Machines: []string{c.Spark.Master}}, {Key: "spark.workers", Machines: c.Spark.Workers}}
}

// Exclude removes machines from the workers.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	c.Spark.Workers = slices.DeleteFunc(c.Spark.Workers, excluded)
}

// Settings returns spark.config.
func (Component) Settings(c config.Config) map[string]component.Settings {
	return map[string]component.Settings{"spark.config": {Values: c.Spark.Config}}
}

// Releases returns the release that the servers run.
func (Component) Releases(config.Config) ([]release.Lock, error) {
	lock, err := spark.Release()
	return []release.Lock{lock}, err
}

// States returns the desired states of the servers.
func (Component) States(c config.Config) ([]component.States, error) {
	states, err := spark.States(Spec(c))
	return []component.States{states}, err
}

// Describe adds the master and the workers to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.Spark = &inventory.Spark{
		Master: c.Spark.Master, Workers: c.Spark.Workers, Port: spark.MasterPort, WorkerPort: spark.WorkerPort,
		MasterUnit: spark.MasterUnit, WorkerUnit: spark.WorkerUnit, Console: Spec(c).MasterConsole(),
	}
}

// Probe returns the address of the master's web UI, which is only reachable from the master's machine.
func (Component) Probe(c config.Config, from string) (component.Probe, bool) {
	if c.Spark.Master != from {
		return component.Probe{}, false
	}
	return component.Probe{Component: spark.Component, Address: Spec(c).MasterConsole()}, true
}

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Spark": declareCluster, "SparkJob": declareJobs}
}

// Spec returns the Spark spec. c.Spark must not be nil.
func Spec(c config.Config) spark.Spec {
	s := c.Spark
	spec := spark.Spec{
		Cluster: c.Name, Master: s.Master, Workers: s.Workers, Cores: s.Cores, Memory: s.Memory,
		Service: jvm.Service{Config: s.Config, Release: spark.Software()}, Hadoop: hadoopSettings(c),
	}
	for _, m := range c.Machines {
		if m.Name == s.Master || slices.Contains(s.Workers, m.Name) || runsDriver(c, m.Name) {
			spec.Nodes = append(spec.Nodes, jvm.Node{Machine: m.Name, Address: m.Address})
		}
	}
	return spec.WithDefaults()
}

// runsDriver reports whether the machine runs the driver of a Spark job.
func runsDriver(c config.Config, machine string) bool {
	return slices.ContainsFunc(c.Jobs, func(j config.Job) bool { return j.Kind == config.OnSpark && j.Machine == machine })
}

func declareCluster(d *declare.Declaration) error {
	s := Spec(d.Config)
	var nodes weir.SparkNodeArray
	for _, n := range s.Nodes {
		nodes = append(nodes, weir.SparkNodeArgs{Machine: pulumi.String(n.Machine), Address: pulumi.String(n.Address), Connection: d.Connection(n.Machine)})
	}
	needs := slices.Concat(d.Hosts, storageResources(d))
	args := &weir.SparkArgs{Nodes: nodes}
	carry.Copy(args, s)
	workers, err := weir.NewSpark(d.Context, d.Name("spark"), args, d.Options(s.Master, needs...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, workers.URN())
		d.Servers[spark.Component] = workers
	}
	return err
}
