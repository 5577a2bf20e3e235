package spark

import (
	"path/filepath"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/spark"
)

// The jar name and main class of weir's built-in Spark application.
const (
	builtinJar   = "weir-popularity-spark.jar"
	builtinClass = "weir.popularity.WebPagePopularityValueCalculator"
)

// Job returns the spec of a Spark job. flags is only used for the built-in application.
func Job(c config.Config, index int, flags []string) spark.Job {
	j := c.Jobs[index]
	job := spark.Job{
		Cluster: c.Name, Name: j.Name, Master: Spec(c).URL(), Software: spark.Software(),
		Release:   machine.Release{Name: jobs.ManifestPrefix + j.Name, Root: config.SoftwareRoot + "jobs/" + j.Name},
		Libraries: j.Packages != "", Class: j.Class, Args: j.Arguments, Cores: j.Cores, Memory: j.Memory, DriverMemory: j.DriverMemory,
		StateDir: stateDir(c, j), Config: j.Config, Number: c.MetricsPort(index) - config.FirstMetricsPort,
	}
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			job.Node = jvm.Node{Machine: m.Name, Address: m.Address}
		}
	}
	if j.Jar == "" {
		job.Class, job.Args = builtinClass, flags
	}
	return job.WithDefaults()
}

// Runner returns the runner for jobs of kind spark.
func (Component) Runner() jobs.Runner { return runner{} }

// runner runs a job as a Spark driver.
type runner struct{}

func (runner) Runs(j config.Job) bool { return j.Kind == config.OnSpark }

func (runner) Program(config.Config, config.Job) string { return filepath.Join("jobs", builtinJar) }

func (runner) Flags(c config.Config, index int) map[string]string {
	return map[string]string{jobs.StateFlag: stateDir(c, c.Jobs[index])}
}

func (runner) State(c config.Config, index int) (machine.State, error) {
	return spark.JobState(Job(c, index, nil))
}

func (runner) Describe(c config.Config, index int, entry *inventory.Job) {
	entry.Console = Job(c, index, nil).Console()
}

func (runner) StoredPort(r jobs.Stored) (port int, ok bool) {
	return config.FirstMetricsPort + r.Inputs.Number, r.Type == "weir:index:SparkJob"
}

// declareJobs declares the jobs of kind spark.
func declareJobs(d *declare.Declaration) error {
	return jobs.DeclareEach(d, runner{}, func(index int, flags []string) error {
		j, s := d.Config.Jobs[index], Job(d.Config, index, flags)
		args := &weir.SparkJobArgs{
			Machine: pulumi.String(s.Node.Machine), Address: pulumi.String(s.Node.Address), Connection: d.Connection(s.Node.Machine),
			Jar: pulumi.String(jarPath(d.Config, d.Root, j)), Packages: declare.OptionalString(j.Packages), Login: d.Login(j),
			Secret: declare.Secret(d.Config.JobSecrets[j.Name].Reveal()),
		}
		s.Cores, s.Memory, s.DriverMemory = j.Cores, j.Memory, j.DriverMemory // pass the declared values, without defaults
		carry.Copy(args, s)
		driver, err := weir.NewSparkJob(d.Context, d.Name(j.Name), args, d.Options(j.Machine, append(slices.Clip(d.Entities), d.Servers[spark.Component])...)...)
		if err == nil {
			d.OutputDependencies = append(d.OutputDependencies, driver.URN())
		}
		return err
	})
}

// jarPath returns the local path of a job's jar.
func jarPath(c config.Config, root string, j config.Job) string {
	if j.Jar != "" {
		return j.Jar
	}
	return jobs.Locate(root, runner{}.Program(c, j))
}
