package provider

import (
	"context"
	"crypto/rand"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/carry"
	"weir/provision/fleet"
	"weir/provision/job"
	"weir/provision/jvm"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/spark"
)

// Spark is a master, and workers that run executors. A change restarts one machine at a time, the master's first.
type Spark struct {
	lifecycle[SparkArgs, *SparkArgs, SparkState]
}

func newSpark(env *Env) *Spark {
	return &Spark{lifecycle[SparkArgs, *SparkArgs, SparkState]{
		env: env,
		state: func(a SparkArgs, seen Seen) SparkState {
			return SparkState{SparkArgs: a, Seen: seen, URL: a.Spec().URL()}
		},
		args:  func(s *SparkState) *SparkArgs { return &s.SparkArgs },
		guard: guardWorkers,
	}}
}

// SparkNode is a machine with Spark's software.
type SparkNode struct {
	// What messages call the machine.
	Machine string `pulumi:"machine"`
	// How the master, workers and jobs reach it.
	Address string `pulumi:"address"`
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
}

func (n SparkNode) place() (string, Connection) { return n.Machine, n.Connection }

// SparkArgs holds the inputs of the resource Spark.
type SparkArgs struct {
	// The cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// All machines with Spark's software: those of the master, of workers and of jobs.
	Nodes []SparkNode `pulumi:"nodes"`
	// The machine with the master.
	Master string `pulumi:"master"`
	// The machines with a worker.
	Workers []string `pulumi:"workers"`
	// Processors that each worker has for executors; all of its machine where not set.
	Cores *int `pulumi:"cores,optional"`
	// Memory that each worker has for executors; half of its machine's where not set.
	Memory *string `pulumi:"memory,optional"`
	// Settings for clients of a Hadoop file system, such as fs.defaultFS.
	Hadoop map[string]string `pulumi:"hadoop,optional"`
	// Merged into spark-defaults.conf.
	Config map[string]string `pulumi:"config,optional"`
	// Computed: what the master, workers and jobs prove that they know.
	Secret *string `pulumi:"secret,optional" provider:"secret"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	onMachines
}

// SparkState holds its outputs.
type SparkState struct {
	SparkArgs
	Seen
	// URL addresses the master for jobs and workers.
	URL string `pulumi:"url"`
}

var _ certified = &SparkArgs{}

// secretKey is the input that certify computes.
const secretKey = "secret"

// certify makes the secret once: with another one, nothing that runs would be reached.
func (s *SparkArgs) certify(_ context.Context, _ *Env, inputs property.Map) error {
	was, _ := decodePrevious[SparkArgs](inputs)
	if s.Secret = was.Secret; s.Secret == nil {
		generated := rand.Text() + rand.Text()
		s.Secret = &generated
	}
	return nil
}

func (s *SparkArgs) software() *software {
	return &software{
		name: spark.ReleaseName, version: spark.Version, root: "/opt/weir/" + spark.Component, property: "cluster",
		digest: &s.Digest, lock: spark.Release,
	}
}

// Spec returns the spec that the machines are set up by.
func (s *SparkArgs) Spec() spark.Spec {
	spec := spark.Spec{Service: jvm.Service{Release: s.software().release()}}
	carry.Over(&spec, s)
	for _, n := range s.Nodes {
		spec.Nodes = append(spec.Nodes, jvm.Node{Machine: n.Machine, Address: n.Address})
	}
	return spec.WithDefaults()
}

func (s *SparkArgs) targets() (targets, error) {
	states, err := spark.States(s.Spec())
	return targetsOf(s.Nodes, states, err)
}

// dataGoes: checkpoints are elsewhere.
func (s *SparkArgs) dataGoes() bool { return true }

// guardWorkers asks the master on its own machine.
func guardWorkers(_ context.Context, env *Env, s *SparkArgs, _ []*SparkArgs, _ map[string]fleet.Leaver) (guarded, error) {
	var master remote.Host
	for _, n := range s.Nodes {
		if n.Machine == s.Master {
			master = n.Connection.host(n.Machine)
		}
	}
	return guarded{Guard: spark.Workers{Spec: s.Spec(), On: env.Fleet.Pool.On(master)}.Guard()}, nil
}

// SparkJob is a program on Spark. Its driver runs on a machine as a systemd service, its executors on the workers.
type SparkJob struct {
	lifecycle[SparkJobArgs, *SparkJobArgs, SparkJobState]
}

func newSparkJob(env *Env) *SparkJob {
	return &SparkJob{lifecycle[SparkJobArgs, *SparkJobArgs, SparkJobState]{
		env: env,
		state: func(a SparkJobArgs, seen Seen) SparkJobState {
			return SparkJobState{SparkJobArgs: a, Seen: seen, Unit: job.Spec{Name: a.Name}.Unit()}
		},
		args: func(s *SparkJobState) *SparkJobArgs { return &s.SparkJobArgs },
	}}
}

// SparkJobArgs holds the inputs of the resource SparkJob.
type SparkJobArgs struct {
	program
	// How executors reach that machine.
	Address string `pulumi:"address"`
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
	// The URL of Spark's master: the output url of the resource Spark.
	Master string `pulumi:"master"`
	// The program, a jar on this computer.
	Jar string `pulumi:"jar"`
	// A lock file of the jars that the program needs beside Spark's.
	Packages *string `pulumi:"packages,optional"`
	// Its main class; the one that the jar names where not set.
	Class *string `pulumi:"class,optional"`
	// Processors of all its executors together; 2 where not set.
	Cores *int `pulumi:"cores,optional"`
	// The heap of each executor; 512m where not set.
	Memory *string `pulumi:"memory,optional"`
	// The heap of its driver; 512m where not set.
	DriverMemory *string `pulumi:"driverMemory,optional"`
	// The URL of a directory that all machines share, for checkpoints.
	StateDir *string `pulumi:"stateDir,optional"`
	// Settings of Spark for this job.
	Config map[string]string `pulumi:"config,optional"`
	// Added to the driver's ports, where several drivers share a machine; 0 where not set.
	Number *int `pulumi:"number,optional"`
}

// SparkJobState holds its outputs.
type SparkJobState struct {
	SparkJobArgs
	Seen
	// The systemd service.
	Unit string `pulumi:"unit"`
}

func (j *SparkJobArgs) software() *software {
	s := binary(j.Name, j.Jar, &j.Digest)
	s.property = "jar"
	s.lock = func() (release.Lock, error) { return spark.JobRelease(j.Name, j.Jar, value(j.Packages)) }
	return s
}

// Spec returns the job that the driver's machine is set up by.
func (j *SparkJobArgs) Spec() spark.Job {
	spec := spark.Job{
		Node: jvm.Node{Machine: j.Machine, Address: j.Address}, Software: spark.Software(), Release: j.software().release(),
		Libraries: j.Packages != nil, Login: j.Login.properties(),
	}
	carry.Over(&spec, j)
	return spec.WithDefaults()
}

func (j *SparkJobArgs) targets() (targets, error) {
	return j.Connection.singleTarget(spark.JobState(j.Spec()))
}
