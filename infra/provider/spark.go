package provider

import (
	"context"
	"crypto/rand"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/fleet/departure"
	"weir/provision/job"
	"weir/provision/machine/jvm"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/spark"
)

// Spark is a Spark master and the workers that run its executors. A change restarts one machine at a time,
// starting with the master.
type Spark struct {
	lifecycle.Resource[SparkArgs, *SparkArgs, SparkState]
}

func newSpark(env *Env) *Spark {
	return &Spark{lifecycle.Resource[SparkArgs, *SparkArgs, SparkState]{
		Env: env.lifecycle,
		State: func(a SparkArgs, seen lifecycle.Seen) SparkState {
			return SparkState{SparkArgs: a, Seen: seen, URL: a.Spec().URL()}
		},
		Args:    func(s *SparkState) *SparkArgs { return &s.SparkArgs },
		Certify: certifySpark, Certified: []string{secretKey},
		Guard: env.guardWorkers,
	}}
}

func (s *Spark) descriptor() descriptor {
	d := installed(infer.Resource(s), "cluster")
	d.secrets = adapter.SecretsOf[SparkArgs]()
	return d
}

// SparkNode is a machine that Spark is installed on.
type SparkNode struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The address that the master, workers and jobs use to reach it.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
}

func (n SparkNode) place() (string, lifecycle.Connection) { return n.Machine, n.Connection }

// SparkArgs holds the inputs of the Spark resource.
type SparkArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// All machines to install Spark on, whether they run the master, a worker or a job.
	Nodes []SparkNode `pulumi:"nodes"`
	// The machine that runs the master.
	Master string `pulumi:"master"`
	// The machines that run a worker.
	Workers []string `pulumi:"workers"`
	// The number of cores that each worker offers to executors. Defaults to all of the machine's cores.
	Cores *int `pulumi:"cores,optional"`
	// The amount of memory that each worker offers to executors. Defaults to half of the machine's memory.
	Memory *string `pulumi:"memory,optional"`
	// Hadoop client settings, such as fs.defaultFS.
	Hadoop map[string]string `pulumi:"hadoop,optional"`
	// Settings that are merged into spark-defaults.conf.
	Config map[string]string `pulumi:"config,optional"`
	// Computed: the shared secret that the master, workers and jobs authenticate with.
	Secret *string `pulumi:"secret,optional" provider:"secret"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	lifecycle.OnMachines
}

// SparkState holds the outputs of the Spark resource.
type SparkState struct {
	SparkArgs
	lifecycle.Seen
	// The master URL for jobs and workers.
	URL string `pulumi:"url"`
}

// secretKey is the input that Check computes.
const secretKey = "secret"

// certifySpark generates the shared secret once. Changing it would make the running processes unreachable.
func certifySpark(_ context.Context, s, was *SparkArgs) error {
	if s.Secret = was.Secret; s.Secret == nil {
		generated := rand.Text() + rand.Text()
		s.Secret = &generated
	}
	return nil
}

func (s *SparkArgs) Software() *lifecycle.Software {
	return &lifecycle.Software{
		Name: spark.ReleaseName, Version: spark.Version, Root: "/opt/weir/" + spark.Component, Property: "cluster",
		Digest: &s.Digest, Lock: builtIn(spark.Release),
	}
}

// Spec converts the arguments to a Spark spec.
func (s *SparkArgs) Spec() spark.Spec {
	spec := spark.Spec{Service: jvm.Service{Release: s.Software().Release()}}
	carry.Copy(&spec, s)
	for _, n := range s.Nodes {
		spec.Nodes = append(spec.Nodes, jvm.Node{Machine: n.Machine, Address: n.Address})
	}
	return spec.WithDefaults()
}

func (s *SparkArgs) DesiredState() (lifecycle.Targets, error) {
	states, err := spark.States(s.Spec())
	return targetsOf(s.Nodes, states, err)
}

// DeletesData returns true, because checkpoints are stored elsewhere.
func (s *SparkArgs) DeletesData() bool { return true }

// guardWorkers returns a guard that queries the master from the master's machine.
func (e *Env) guardWorkers(_ context.Context, s *SparkArgs, _ []*SparkArgs, _ departure.List) (lifecycle.Guarded, error) {
	var master remote.Host
	for _, n := range s.Nodes {
		if n.Machine == s.Master {
			master = n.Connection.Host(n.Machine)
		}
	}
	return lifecycle.Guarded{Guard: spark.Workers{Spec: s.Spec(), Dialer: e.Fleet.Pool.On(master)}}, nil
}

// SparkJob is a Spark application. Its driver runs on one machine as a systemd service, and its executors run
// on the workers.
type SparkJob struct {
	lifecycle.Resource[SparkJobArgs, *SparkJobArgs, SparkJobState]
}

func newSparkJob(env *Env) *SparkJob {
	return &SparkJob{lifecycle.Resource[SparkJobArgs, *SparkJobArgs, SparkJobState]{
		Env: env.lifecycle, SingleInstance: true,
		State: func(a SparkJobArgs, seen lifecycle.Seen) SparkJobState {
			return SparkJobState{SparkJobArgs: a, Seen: seen, Unit: job.Spec{Name: a.Name}.Unit()}
		},
		Args:    func(s *SparkJobState) *SparkJobArgs { return &s.SparkJobArgs },
		Certify: env.certifySparkJob,
	}}
}

func (s *SparkJob) descriptor() descriptor {
	return singleInstance(infer.Resource(s), "cluster", "name", "machine")
}

// SparkJobArgs holds the inputs of the SparkJob resource.
type SparkJobArgs struct {
	program
	// The address that executors use to reach the driver's machine.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The Spark master URL, taken from the url output of the Spark resource.
	Master string `pulumi:"master"`
	// The local path of the application jar.
	Jar string `pulumi:"jar"`
	// The path of a lock file that lists the jars the application needs in addition to Spark's.
	Packages *string `pulumi:"packages,optional"`
	// The main class. Defaults to the one in the jar's manifest.
	Class *string `pulumi:"class,optional"`
	// The total number of cores across all executors. Defaults to 2.
	Cores *int `pulumi:"cores,optional"`
	// The heap size of each executor. Defaults to 512m.
	Memory *string `pulumi:"memory,optional"`
	// The heap size of the driver. Defaults to 512m.
	DriverMemory *string `pulumi:"driverMemory,optional"`
	// The URL of a checkpoint directory that all machines share.
	StateDir *string `pulumi:"stateDir,optional"`
	// Spark settings for this job.
	Config map[string]string `pulumi:"config,optional"`
	// An offset added to the driver's ports, so that several drivers can share a machine. Defaults to 0.
	Number *int `pulumi:"number,optional"`
	// A value that the driver reads from the file "secret" in $CREDENTIALS_DIRECTORY.
	Secret *string `pulumi:"secret,optional" provider:"secret"`
}

// SparkJobState holds the outputs of the SparkJob resource.
type SparkJobState struct {
	SparkJobArgs
	lifecycle.Seen
	// The name of the systemd service.
	Unit string `pulumi:"unit"`
}

func (j *SparkJobArgs) Software() *lifecycle.Software {
	s := binary(j.Name, j.Jar, &j.Digest)
	s.Property = "jar"
	s.Lock = func(string) (release.Lock, error) { return spark.JobRelease(j.Name, j.Jar, value(j.Packages)) }
	return s
}

// Spec converts the arguments to the job spec for the driver's machine.
func (j *SparkJobArgs) Spec() spark.Job {
	spec := spark.Job{
		Node: jvm.Node{Machine: j.Machine, Address: j.Address}, Software: spark.Software(), Release: j.Software().Release(),
		Libraries: j.Packages != nil, Login: j.Login.properties(),
	}
	carry.Copy(&spec, j)
	return spec.WithDefaults()
}

func (j *SparkJobArgs) DesiredState() (lifecycle.Targets, error) {
	state, err := spark.JobState(j.Spec())
	return singleTarget(j.Connection, state, err)
}

func (e *Env) certifySparkJob(ctx context.Context, j, was *SparkJobArgs) error {
	return j.Login.certify(ctx, e, was.Login)
}
