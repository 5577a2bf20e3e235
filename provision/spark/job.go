package spark

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"strconv"

	"weir/provision/job"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/release"
)

// Job describes a Spark application. Its driver runs as a systemd service on a machine that has Spark
// installed, and its executors run on the workers. Zero fields take their documented defaults.
type Job struct {
	// Cluster is the name of the cluster that owns the machine. Name is unique within it.
	Cluster, Name string
	// Node is the machine that runs the driver.
	Node jvm.Node
	// Master is the master's URL, as returned by [Spec.URL].
	Master string
	// Software is the Spark release. Release holds the application's jar at [JarPlace], and its dependencies in
	// [LibraryDir].
	Software, Release machine.Release
	// Libraries is true if the release includes dependencies.
	Libraries bool
	// Class is the main class. If it is empty, the jar's manifest determines it.
	Class string
	Args  []string
	// Cores is the total number of executor cores, 2 by default. Memory is the heap size of each executor, and
	// DriverMemory is the driver's. Both default to "512m".
	Cores                int
	Memory, DriverMemory string
	// StateDir is the URL of a directory in a file system that all machines share. It is the default location
	// for checkpoints.
	StateDir string
	// Config holds additional Spark settings.
	Config map[string]string
	// Number is added to the driver's console port, so that several drivers can share a machine.
	Number int
	// Login holds the Kafka client settings that the job uses to authenticate to a secured cluster.
	Login string
	// Secret is passed to the driver as the systemd credential "secret".
	Secret string
}

// Paths within a job's release.
const (
	JarPlace   = "job.jar"
	LibraryDir = "libs"
)

// Names that JobState writes and ReadJob reads back.
const (
	propertiesOption = "--properties-file"
	classOption      = "--class"
	coresKey         = "spark.cores.max"
	memoryKey        = "spark.executor.memory"
	driverMemoryKey  = "spark.driver.memory"
	consoleKey       = "spark.ui.port"
	checkpointKey    = "spark.sql.streaming.checkpointLocation"
	checkpointDir    = "/checkpoint"
)

// Driver ports. The first job's web UI listens on ConsolePort, on localhost only, and further jobs use the
// following ports. Drivers and executors exchange blocks on the first free port starting at BlocksPort. The
// driver's RPC port changes on every start. Otherwise, a master that also restarted would mistake the new
// driver for the old one and give it no executors.
const (
	BlocksPort  = 7200
	ConsolePort = 4040
)

// WithDefaults returns a copy of the job with defaults applied to its unset fields.
func (j Job) WithDefaults() Job {
	j.Cores = cmp.Or(j.Cores, 2)
	j.Memory, j.DriverMemory = cmp.Or(j.Memory, minHeap), cmp.Or(j.DriverMemory, minHeap)
	return j
}

// minHeap is the smallest heap that Spark accepts for a driver or executor.
const minHeap = "512m"

// Console returns the address of the driver's web UI, which is reachable only from its own machine.
func (j Job) Console() string { return "127.0.0.1:" + strconv.Itoa(ConsolePort+j.Number) }

// ValidateJob returns all problems with a job, in field order.
func ValidateJob(j Job) problem.List {
	j = j.WithDefaults()
	p := job.Validate(j.spec())
	if j.Cores < 1 {
		p.Add("cores", "must be at least 1, got %d", j.Cores)
	}
	for _, f := range []struct{ at, heap string }{{"memory", j.Memory}, {"driverMemory", j.DriverMemory}} {
		before := len(p)
		systemd.CheckHeap(f.at, f.heap, &p)
		if len(p) == before && systemd.HeapBytes(f.heap) < systemd.HeapBytes(minHeap) {
			p.Add(f.at, "must be at least %[2]s, got %[1]s", f.heap, minHeap)
		}
	}
	properties.Check("config", j.Config, managedKeyHint, &p)
	return p
}

// JobState returns the desired state of the machine that runs a job's driver. If the job fails [ValidateJob],
// it returns a *problem.Error.
func JobState(j Job) (machine.State, error) {
	if err := ValidateJob(j).Err(); err != nil {
		return machine.State{}, err
	}
	j = j.WithDefaults()
	state, err := job.State(j.spec())
	state.Requires.Heap, state.Requires.Java = systemd.HeapBytes(j.DriverMemory), jvm.OldestJava
	return state, err
}

// spec returns the driver as a generic job spec. It runs as the Spark user, the only one that can read the
// shared secret.
func (j Job) spec() job.Spec {
	shared := layout.Default(Component)
	s := job.Spec{
		Cluster: j.Cluster, Name: j.Name, Machine: j.Node.Machine, Release: j.Release, User: shared.User, After: []string{MasterUnit},
		Ports: []int{ConsolePort + j.Number}, JVM: true, Login: j.Login, Secret: j.Secret,
		Reads: []string{machine.ReleaseDir, shared.ConfigDir}, Writes: []string{shared.TempDir},
	}.WithDefaults()
	s.Environment = environment(shared.ConfigDir, s.StateDir)
	settings := shared.ConfigFile("job-"+j.Name+".conf", j.settings(shared.TempDir).String())
	settings.Owner, settings.Group, settings.Mode = shared.User, shared.User, 0o600 // users may put secrets in this file
	s.Files = []machine.File{settings}
	// Use the release directory rather than its symlink, so that a new release restarts the driver.
	s.Command = []string{j.software() + "/bin/spark", "submit", propertiesOption, settings.Path, "--load-spark-defaults"}
	if j.Class != "" {
		s.Command = append(s.Command, classOption, j.Class)
	}
	s.Command = append(s.Command, j.Release.Link()+"/"+JarPlace)
	s.Args = j.Args
	return s
}

// software returns Spark's installation directory. During preflight checks the digest is unknown, so it returns
// the symlink.
func (j Job) software() string {
	if j.Software.Digest == "" {
		return j.Software.Link()
	}
	return j.Software.Dir()
}

// settings returns the driver's properties file, which supplements spark-defaults.conf.
func (j Job) settings(tempDir string) properties.File {
	java := "-XX:+UseSerialGC -XX:+ExitOnOutOfMemoryError -Djava.io.tmpdir=" + tempDir
	f := properties.File{{
		Title: "Written by weir; changes by hand are undone.",
		Settings: []properties.Setting{
			{Key: "spark.app.name", Value: j.Name},
			{Key: "spark.master", Value: j.Master},
			{Key: "spark.driver.host", Value: host(j.Node.Address)},
			{Key: "spark.blockManager.port", Value: strconv.Itoa(BlocksPort)},
			{Key: consoleKey, Value: strconv.Itoa(ConsolePort + j.Number)},
			{Key: driverMemoryKey, Value: systemd.JVMHeap(j.DriverMemory)},
			{Key: "spark.driver.extraJavaOptions", Value: java},
			{Key: coresKey, Value: strconv.Itoa(j.Cores)},
			{Key: "spark.executor.cores", Value: "1"},
			{Key: memoryKey, Value: systemd.JVMHeap(j.Memory)},
			{Key: "spark.executor.extraJavaOptions", Value: java},
			{Key: "spark.sql.streaming.metricsEnabled", Value: "true", Note: "ops verify tells how long batches take"},
		},
	}}
	if j.StateDir != "" {
		f[0].Settings = append(f[0].Settings, properties.Setting{Key: checkpointKey, Value: j.StateDir + checkpointDir})
	}
	if j.Libraries {
		f[0].Settings = append(f[0].Settings, properties.Setting{Key: "spark.jars", Value: j.Release.Link() + "/" + LibraryDir + "/*"})
	}
	return f.Override(j.Config)
}

// Software returns the Spark release that is installed on all machines.
func Software() machine.Release {
	r := machine.Release{Name: ReleaseName, Version: Version, Root: "/opt/weir/" + Component}
	if l, err := Release(); err == nil {
		r.Digest, _ = l.Digest() // a test verifies that the lock is valid
	}
	return r
}

// JobRelease returns a lock for an application's jar and, if packages is not empty, for the dependencies in
// that lock file.
func JobRelease(name, jar, packages string) (release.Lock, error) {
	l, err := release.FromFiles("job-"+name, "", release.File{Place: JarPlace, Path: jar})
	if err != nil || packages == "" {
		return l, err
	}
	text, err := os.ReadFile(packages)
	if err != nil {
		return l, fmt.Errorf("packages: %w", err)
	}
	needs, err := release.Parse(packages, text)
	if err != nil {
		return l, fmt.Errorf("packages: %w", err)
	}
	for i := range needs.Items {
		needs.Items[i].Place = LibraryDir + "/" + path.Base(needs.Items[i].Place)
	}
	l = l.With(needs.Items...)
	digest, err := l.Digest()
	if err != nil {
		return l, err
	}
	l.Version = digest[:12]
	return l, l.Validate()
}
