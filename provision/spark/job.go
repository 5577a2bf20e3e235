package spark

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"strconv"

	"weir/provision/job"
	"weir/provision/jvm"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/properties"
	"weir/provision/release"
	"weir/provision/systemd"
)

// Job is a program on Spark. Its driver runs as a service on a machine that has Spark's software,
// and its executors on the workers. Fields that are zero take the defaults named.
type Job struct {
	// Cluster owns the machine, Name is unique in it.
	Cluster, Name string
	// Node is the machine of the driver.
	Node jvm.Node
	// Master is the master's address, as [Spec.URL] has it.
	Master string
	// Software is Spark's release; Release holds the program's jar, at [JarPlace], and those that
	// it needs, in [LibraryDir].
	Software, Release machine.Release
	// Libraries says that there are some.
	Libraries bool
	// Class is the main class; the one that the jar names where it is empty.
	Class string
	Args  []string
	// Cores are the processors of all executors together (2). Memory is each executor's heap, and
	// DriverMemory the driver's ("512m").
	Cores                int
	Memory, DriverMemory string
	// StateDir is the URL of a directory in a file system that all machines share: checkpoints are
	// there unless the program says where.
	StateDir string
	// Config are settings of Spark.
	Config map[string]string
	// Number tells jobs apart whose drivers may share a machine: it is added to the ports.
	Number int
	// Login is the settings of Kafka's clients by which the job logs in to a closed cluster.
	Login string
}

// Places in a job's release.
const (
	JarPlace   = "job.jar"
	LibraryDir = "libs"
)

// Names that are written, and read again.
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

// Ports of drivers. The console of the first job, which only its own machine reaches, has
// ConsolePort, further jobs the next ones. Drivers and executors exchange data by the first free port
// from BlocksPort on. Executors reach a driver at a port that is another one after each start: a
// master that restarted too takes a driver at the same address for the one before, and gives it no
// executors.
const (
	BlocksPort  = 7200
	ConsolePort = 4040
)

// WithDefaults returns the job with every field set that has a default.
func (j Job) WithDefaults() Job {
	j.Cores = cmp.Or(j.Cores, 2)
	j.Memory, j.DriverMemory = cmp.Or(j.Memory, minHeap), cmp.Or(j.DriverMemory, minHeap)
	return j
}

// leastHeap is the smallest heap with which Spark starts a driver or an executor.
const minHeap = "512m"

// Console returns the address of the driver's console, which only its own machine reaches.
func (j Job) Console() string { return "127.0.0.1:" + strconv.Itoa(ConsolePort+j.Number) }

// ValidateJob returns everything that is wrong with a job, in its order.
func ValidateJob(j Job) problem.List {
	j = j.WithDefaults()
	p := job.Validate(j.spec())
	if j.Cores < 1 {
		p.Add("cores", "is %d; write a number above 0", j.Cores)
	}
	for _, f := range []struct{ at, heap string }{{"memory", j.Memory}, {"driverMemory", j.DriverMemory}} {
		before := len(p)
		systemd.CheckHeap(f.at, f.heap, &p)
		if len(p) == before && systemd.HeapBytes(f.heap) < systemd.HeapBytes(minHeap) {
			p.Add(f.at, "is %s; Spark needs %s at least", f.heap, minHeap)
		}
	}
	properties.Check("config", j.Config, managedKeyHint, &p)
	return p
}

// JobState returns what the machine of a job's driver should be. A job that ValidateJob finds
// fault with is a *problem.Error.
func JobState(j Job) (machine.State, error) {
	if err := ValidateJob(j).Err(); err != nil {
		return machine.State{}, err
	}
	j = j.WithDefaults()
	state, err := job.State(j.spec())
	state.Requires.Heap, state.Requires.Java = systemd.HeapBytes(j.DriverMemory), jvm.OldestJava
	return state, err
}

// spec is the driver as a job like others. It runs as Spark's own user, who alone may read the
// secret.
func (j Job) spec() job.Spec {
	shared := layout.Default(Component)
	s := job.Spec{
		Cluster: j.Cluster, Name: j.Name, Machine: j.Node.Machine, Release: j.Release, User: shared.User, After: []string{MasterUnit},
		Ports: []int{ConsolePort + j.Number}, JVM: true, Login: j.Login,
		Reads: []string{machine.ReleaseDir, shared.ConfigDir}, Writes: []string{shared.TempDir},
	}.WithDefaults()
	s.Environment = environment(shared.ConfigDir, s.StateDir)
	settings := shared.ConfigFile("job-"+j.Name+".conf", j.settings(shared.TempDir).String())
	settings.Owner, settings.Group, settings.Mode = shared.User, shared.User, 0o600 // a person may write secrets there
	s.Files = []machine.File{settings}
	// By the release's directory, and not by the link to it: another release restarts the driver.
	s.Command = []string{j.software() + "/bin/spark", "submit", propertiesOption, settings.Path, "--load-spark-defaults"}
	if j.Class != "" {
		s.Command = append(s.Command, classOption, j.Class)
	}
	s.Command = append(s.Command, j.Release.Link()+"/"+JarPlace)
	s.Args = j.Args
	return s
}

// software returns Spark's directory, for a preflight too, which knows no digest.
func (j Job) software() string {
	if j.Software.Digest == "" {
		return j.Software.Link()
	}
	return j.Software.Dir()
}

// settings returns the driver's file of settings, which adds to spark-defaults.conf.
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
			{Key: driverMemoryKey, Value: j.DriverMemory},
			{Key: "spark.driver.extraJavaOptions", Value: java},
			{Key: coresKey, Value: strconv.Itoa(j.Cores)},
			{Key: "spark.executor.cores", Value: "1"},
			{Key: memoryKey, Value: j.Memory},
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

// Software is the release of Spark as all machines have it.
func Software() machine.Release {
	r := machine.Release{Name: ReleaseName, Version: Version, Root: "/opt/weir/" + Component}
	if l, err := Release(); err == nil {
		r.Digest, _ = l.Digest() // the lock is sound, as its test says
	}
	return r
}

// JobRelease locks a program's jar, and what the lock file at packages names, where there is one.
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
