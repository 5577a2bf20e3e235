// Package spark derives machine states from the description of a standalone Spark cluster and its jobs, and
// checks whether the workers are registered.
//
// [States] and [JobState] are pure functions: the same spec always yields the same states. [Workers] queries
// the running master over HTTP.
//
// It supports a single master, which recovers its applications after a restart.
//
// This package is not part of weir's public API.
package spark

import (
	"cmp"
	"fmt"
	"slices"

	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

// The systemd units: one master, and a worker on each machine that runs executors.
const (
	MasterUnit = "weir-spark-master.service"
	WorkerUnit = "weir-spark-worker.service"
)

// Component is the name under which Spark appears in a machine's manifest.
const Component = "spark"

// Spark's default ports. The web UIs listen only on localhost.
const (
	MasterPort        = 7077
	WorkerPort        = 7078
	MasterConsolePort = 8080
	WorkerConsolePort = 8081
)

// Spec describes a Spark cluster. Zero fields take their documented defaults.
type Spec struct {
	// Cluster is the name of the cluster that owns the machines.
	Cluster string
	// Nodes lists all machines that have Spark installed: for the master, the workers and the jobs' drivers.
	Nodes []jvm.Node
	// Master is the machine that runs the master, which assigns executors to workers.
	Master string
	// Workers lists the machines that run executors.
	Workers []string
	// Cores and Memory are the resources that each worker offers to executors. The defaults are all cores and
	// half of the machine's memory.
	Cores  int
	Memory string
	// Secret authenticates the master, workers, drivers and executors to each other.
	Secret string
	// Hadoop holds Hadoop client settings, such as fs.defaultFS.
	Hadoop map[string]string

	// Service configures the master and worker processes. Its Heap applies to each and defaults to "192m". Its
	// Config is merged into spark-defaults.conf.
	jvm.Service
}

// WithDefaults returns a copy of the spec with defaults applied to its unset fields.
func (s Spec) WithDefaults() Spec {
	s.Heap = cmp.Or(s.Heap, "192m")
	s.JVMOptions = cmp.Or(s.JVMOptions, "-XX:+UseSerialGC -XX:TieredStopAtLevel=1")
	s.Layout = s.Layout.Or(layout.Default(Component))
	return s
}

// URL returns the master URL that drivers and workers connect to.
func (s Spec) URL() string { return "spark://" + address.WithPort(s.address(s.Master), MasterPort) }

func (s Spec) address(machine string) string {
	if i := slices.IndexFunc(s.Nodes, func(n jvm.Node) bool { return n.Machine == machine }); i >= 0 {
		return s.Nodes[i].Address
	}
	return ""
}

// Validate returns all problems with the spec, in field order.
func Validate(s Spec) problem.List {
	s = s.WithDefaults()
	var p problem.List
	if s.Cluster == "" {
		p.Add("cluster", "is required")
	}
	jvm.ValidateNodes("nodes", s.Nodes, &p)
	var machines []string
	for _, n := range s.Nodes {
		machines = append(machines, n.Machine)
	}
	if !slices.Contains(machines, s.Master) {
		p.Add("master", "%q is not one of the Spark machines", s.Master)
	}
	if len(s.Workers) == 0 {
		p.Add("workers", "must list at least one machine")
	}
	for i, w := range s.Workers {
		if !slices.Contains(machines, w) || slices.Contains(s.Workers[:i], w) {
			p.Add(fmt.Sprintf("workers[%d]", i), "%q is listed twice or is not one of the Spark machines", w)
		}
	}
	if s.Cores < 0 {
		p.Add("cores", "must be at least 1, got %d; omit it to use all cores", s.Cores)
	}
	systemd.CheckHeap("memory", s.Memory, &p)
	s.Service.Validate(managedKeyHint, &p)
	return p
}

// managed maps each key that weir sets to a hint about what to use instead.
var managed = map[string]string{
	"spark.authenticate":             "remove it, because authentication is always enabled",
	"spark.authenticate.secret":      "remove it, because the secret is generated automatically",
	"spark.network.crypto.enabled":   "remove it, because encryption is always enabled",
	"spark.master.rest.enabled":      "remove it, because the REST API would let anyone who can reach its port run code",
	"spark.deploy.recoveryMode":      "remove it",
	"spark.deploy.recoveryDirectory": "remove it",
	"spark.submit.deployMode":        "remove it, because the driver always runs on the job's machine",
	"spark.master":                   "remove it",
	"spark.app.name":                 "use the job's name field instead",
	"spark.driver.host":              "use the job's machine field instead",
	"spark.driver.port":              "remove it",
	"spark.ui.port":                  "remove it",
	"spark.jars":                     "use the job's packages field instead",
	"spark.cores.max":                "use the job's cores field instead",
	"spark.executor.memory":          "use the job's memory field instead",
	"spark.driver.memory":            "use the job's driverMemory field instead",
}

func managedKeyHint(key string) string { return managed[key] }
