package stack

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/infra/internal/carry"
	"weir/provision/address"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/programs"
	"weir/provision/release"
	"weir/provision/spark"
)

// manifestLimit is the maximum number of bytes read from a jar's manifest. Large manifests have an entry per
// file.
const manifestLimit = 1 << 20

// checkJar validates the job against its jar, and returns the offending key along with the error. Spark would
// only report these errors at run time.
func (j Job) checkJar() (key string, err error) {
	jar, err := zip.OpenReader(j.Jar)
	if err != nil {
		return "jar", fmt.Errorf("%s is not a valid JAR file: %w", j.Jar, err)
	}
	defer jar.Close() //nolint:errcheck // read-only; a close error is harmless
	if j.Class != "" {
		_, err := fs.Stat(jar, strings.ReplaceAll(j.Class, ".", "/")+".class")
		if errors.Is(err, fs.ErrNotExist) && j.Packages == "" {
			return "class", fmt.Errorf("class %s not found in %s; use the fully qualified name, such as forum.Main", j.Class, j.Jar)
		}
		return "", nil
	}
	manifest, err := jar.Open("META-INF/MANIFEST.MF")
	if err == nil {
		defer manifest.Close() //nolint:errcheck // read-only; a close error is harmless
		var text []byte
		text, err = io.ReadAll(io.LimitReader(manifest, manifestLimit))
		for line := range strings.Lines(string(text)) {
			if name, _, _ := strings.Cut(line, ":"); strings.EqualFold(name, "Main-Class") {
				return "", nil
			}
		}
	}
	return "class", errors.Join(fmt.Errorf("is required because %s has no Main-Class in its manifest; specify the fully qualified name, such as forum.Main", j.Jar), err)
}

// jobBinary returns the path of the job's binary for its machine's architecture, from either `make build` or
// `ops fetch`.
func (c Config) jobBinary(root string, j Job) string {
	name := c.jobProgram(j)
	built := filepath.Join(programs.Dir(root), name)
	if Readable(built) {
		return built
	}
	for _, dir := range release.DefaultSources() {
		if fetched := filepath.Join(dir, name); Readable(fetched) {
			return fetched
		}
	}
	return built // callers report the missing file
}

// jobProgram returns the path of a job's binary, relative to the programs directory.
func (c Config) jobProgram(j Job) string {
	if j.Kind == OnSpark {
		return sparkJar
	}
	arch := runtime.GOARCH
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			arch = m.architecture()
		}
	}
	return filepath.Join("jobs", "linux-"+arch, "weir-"+j.Kind)
}

// JobBinaries returns the local paths of the jobs' binaries, keyed by their relative path in an `ops fetch`
// directory. root is the project directory.
func (c Config) JobBinaries(root string) map[string]string {
	binaries := map[string]string{}
	for _, j := range c.Jobs {
		if j.Jar != "" { // skip user-supplied jars
			continue
		}
		binaries[c.jobProgram(j)] = c.jobBinary(root, j)
	}
	if c.exportsKafkaMetrics() {
		binaries[c.jobProgram(c.exporter())] = c.jobBinary(root, c.exporter())
	}
	return binaries
}

// jobFlags returns a job's flags: first the flags derived from the cluster, then the flags from args. It
// reports a problem for any entry in args that weir already sets.
func (c Config) jobFlags(index int, cluster inventory.Cluster) (flags []string, reserved problem.List) {
	j := c.Jobs[index]
	managed := c.managedFlags(index, cluster)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if _, ours := managed[key]; ours {
			reserved.Add(join(fmt.Sprintf("jobs[%d].args", index), key), "is managed by weir and cannot be overridden; remove it")
		}
	}
	for _, set := range []map[string]string{managed, j.Args} {
		for _, key := range slices.Sorted(maps.Keys(set)) {
			flags = append(flags, "--"+key+"="+set[key])
		}
	}
	return flags, reserved
}

// managedFlags returns the flags that weir sets itself.
func (c Config) managedFlags(index int, cluster inventory.Cluster) map[string]string {
	j := c.Jobs[index]
	managed := map[string]string{
		"bootstrap-server": strings.Join(cluster.BootstrapJobs(), ","),
		topicFlag:          j.Topic,
		intervalFlag:       time.Duration(j.Interval).String(),
		metricsFlag:        c.metricsAddress(index),
	}
	if j.Kind != Producer {
		managed["snapshot-topic"], managed["dead-letter-topic"] = j.SnapshotTopic, j.DeadLetterTopic
	}
	if j.Kind == OnSpark {
		managed[stateFlag] = c.stateDir(j)
		delete(managed, metricsFlag)
		return managed
	}
	if j.Kind == Popularity {
		managed[stateFlag] = "/var/lib/weir/jobs/" + j.Name + "/state"
		if results, compared := c.comparedWith(j); compared {
			managed[sparkFlag] = results
		}
	}
	if j.HTTP != nil {
		managed[httpFlag], managed[accessFlag] = ":"+strconv.Itoa(j.HTTP.Port), j.HTTP.Access
	}
	if v, _ := kafka.LookUp(cmp.Or(c.Kafka.Version, kafka.DefaultVersion)); !v.Negotiates {
		managed["kafka-version"] = v.Name
	}
	return managed
}

// comparedWith returns the results topic of the built-in Spark job that reads the same topic as the calculator
// j, if there is one.
func (c Config) comparedWith(j Job) (results string, compared bool) {
	i := slices.IndexFunc(c.Jobs, func(o Job) bool { return o.Kind == OnSpark && o.Jar == "" && o.Topic == j.Topic })
	if i < 0 {
		return "", false
	}
	return c.Jobs[i].SnapshotTopic, true
}

// Job flags that are derived from the stack file.
const (
	topicFlag    = "topic"
	stateFlag    = "state-dir"
	intervalFlag = "interval"
	metricsFlag  = "metrics-address"
	httpFlag     = "http-address"
	accessFlag   = "http-access"
	sparkFlag    = "spark-topic"
)

// jobPorts returns the ports on which a job listens.
func (c Config) jobPorts(index int) []int {
	if h := c.Jobs[index].HTTP; h != nil {
		return []int{c.metricsPort(index), h.Port}
	}
	return []int{c.metricsPort(index)}
}

// jobSpec returns the spec for one of weir's built-in jobs.
func (c Config) jobSpec(j Job, ports []int) job.Spec {
	s := job.Spec{
		Cluster: c.Name, Binary: "bin/weir-" + j.Kind, Ports: ports,
		Release: machine.Release{Name: jobComponent + j.Name, Root: softwareRoot + "jobs/" + j.Name},
	}
	carry.Over(&s, j)
	return s
}

func (c Config) jobState(index int) (machine.State, error) {
	j := c.Jobs[index]
	if j.Kind == OnSpark {
		return spark.JobState(c.SparkJob(index, nil))
	}
	return job.State(c.jobSpec(j, c.jobPorts(index)))
}

const (
	// checkTimeout limits a program's flag check, which normally takes milliseconds.
	checkTimeout = 10 * time.Second
	// exitUsage is the exit code of a program that rejects its flags.
	exitUsage = 2
	// maxFlagErrorBytes limits how much of the program's last output line is shown.
	maxFlagErrorBytes = 1000
)

// CheckJobs runs each job's binary to validate its flags before any resource is declared. A service with
// invalid flags would otherwise crash-loop forever. root is the project directory.
func (c Config) CheckJobs(ctx context.Context, root string) problem.List {
	var problems problem.List
	cluster := c.Inventory(root)
	for i, j := range c.Jobs {
		flags, reserved := c.jobFlags(i, cluster)
		if problems = append(problems, reserved...); len(reserved) > 0 {
			continue
		}
		if j.Kind == OnSpark { // starting a JVM to check the flags would take seconds
			if j.Jar == "" {
				continue
			}
			if key, err := j.checkJar(); err != nil {
				problems.Add(fmt.Sprintf("jobs[%d].%s", i, key), "%v", err)
			}
			continue
		}
		if sent := c.jobBinary(root, j); !Readable(sent) {
			problems.Add(fmt.Sprintf("jobs[%d]", i), "job binary %s not found; build it with make build", displayPath(root, sent))
			continue
		}
		program := c.localBinary(root, j)
		if err := checkFlags(ctx, program, flags); err != nil {
			help := " " + filepath.Base(program) + " --help"
			problems.Add(j.argsPath(i, err.Error()), "%s", strings.Replace(err.Error(), help, " "+displayPath(root, program)+" --help", 1))
		}
	}
	return problems
}

// displayPath returns a program's path relative to the project directory, if possible.
func displayPath(root, program string) string {
	if here, err := filepath.Rel(root, program); err == nil {
		return here
	}
	return program
}

// argsPath returns the config path of the flag mentioned in a program's error message, or the path of args
// itself if no flag is mentioned.
func (j Job) argsPath(index int, message string) string {
	at := fmt.Sprintf("jobs[%d].args", index)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if regexp.MustCompile("--" + regexp.QuoteMeta(key) + `([^a-zA-Z0-9-]|$)`).MatchString(message) {
			return join(at, key)
		}
	}
	return at
}

// localBinary returns the path of a job's binary for the local architecture, which may differ from the
// machine's.
func (c Config) localBinary(root string, j Job) string {
	local := filepath.Join(programs.Dir(root), "jobs", "linux-"+runtime.GOARCH, "weir-"+j.Kind)
	if Readable(local) {
		return local
	}
	return c.jobBinary(root, j)
}

// checkFlags returns the program's error message if it rejects the flags. It returns nil if the flags are
// accepted or cannot be checked, because the program does not run on this host or is too old to support
// --check.
func checkFlags(ctx context.Context, program string, flags []string) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	run := func(flags ...string) (message string, refused bool) {
		var out bytes.Buffer
		c := exec.CommandContext(ctx, program, append([]string{"--check"}, flags...)...)
		c.Stderr, c.WaitDelay = &out, time.Second
		var exit *exec.ExitError
		refused = errors.As(c.Run(), &exit) && exit.ExitCode() == exitUsage
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		return lines[len(lines)-1], refused
	}
	message, refused := run(flags...)
	if !refused {
		return nil
	}
	if _, old := run(); old {
		return nil
	}
	return errors.New(message[:min(len(message), maxFlagErrorBytes)])
}

// firstMetricsPort is the metrics port of the first job. Each additional job gets the next free port.
const firstMetricsPort = 9401

// metricsPorts assigns metrics ports to the jobs. Existing jobs keep their ports, because a new port would
// restart them. The port of a job that is about to be removed stays reserved.
func (c *checker) metricsPorts() {
	reserved := map[int]bool{}
	for _, port := range c.src.JobPorts {
		reserved[port] = true
	}
	next := firstMetricsPort
	for i := range c.config.Jobs {
		j := &c.config.Jobs[i]
		if j.metricsPort = c.src.JobPorts[j.Name]; j.metricsPort != 0 {
			continue
		}
		for reserved[next] {
			next++
		}
		j.metricsPort, reserved[next] = next, true
	}
}

// metricsPort returns a job's metrics port. It also works for a config that did not come from Parse.
func (c Config) metricsPort(index int) int {
	return cmp.Or(c.Jobs[index].metricsPort, firstMetricsPort+index)
}

func (c Config) metricsAddress(index int) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(c.metricsPort(index)))
}

// localStateFile returns the path of a stack's state file when the state is stored in the project.
func localStateFile(root, project, stack string) string {
	return filepath.Join(root, workDir, "state", ".pulumi", "stacks", project, stack+".json")
}

// JobPorts is like PortsIn, but finds the state file in the project directory root, regardless of the project's
// name.
func JobPorts(root, stack string) map[string]int {
	files, _ := filepath.Glob(localStateFile(root, "*", stack))
	if len(files) != 1 {
		return nil
	}
	return PortsIn(files[0])
}

// PortsIn returns the jobs' metrics ports from a stack's state file, keyed by job name. The result is empty if
// the file does not exist, for example before the first ops up.
func PortsIn(state string) map[string]int {
	text, err := os.ReadFile(state)
	if err != nil {
		return nil
	}
	var saved struct {
		Checkpoint struct {
			Latest struct{ Resources []json.RawMessage }
		}
	}
	_ = json.Unmarshal(text, &saved) // a corrupt state is reported by the commands that modify it
	ports := map[string]int{}
	for _, raw := range saved.Checkpoint.Latest.Resources {
		var job struct {
			Type   string
			Inputs struct {
				Name   string
				Args   []string
				Number int // port offset of a Spark job
			}
		}
		if json.Unmarshal(raw, &job) != nil {
			continue
		}
		if job.Type == "weir:index:SparkJob" {
			ports[job.Inputs.Name] = firstMetricsPort + job.Inputs.Number
		}
		if job.Type != "weir:index:Job" {
			continue
		}
		for _, arg := range job.Inputs.Args {
			if address, ok := strings.CutPrefix(arg, "--"+metricsFlag+"="); ok {
				ports[job.Inputs.Name], _ = portOf(address)
			}
		}
	}
	return ports
}

// defaultGroup is the consumer group of a calculator whose args do not set one.
const defaultGroup = "user-behavior-topic-message-consumer-group"

// jobRights returns the minimal permissions that a job needs for its kind and topics.
func (c Config) jobRights(index int) access.Rights {
	switch j := c.Jobs[index]; {
	case j.Kind == Producer: // reads the topic to resume where an earlier run stopped
		return access.Rights{Write: []string{j.Topic}, Read: []string{j.Topic}, Transactions: []string{"weir-producer/" + j.Topic + "/*"}}
	case j.Kind == Popularity: // reads its dead letters after a restart to see which were delivered
		other, _ := c.comparedWith(j)
		return access.Rights{
			Read: nonEmpty(j.Topic, j.SnapshotTopic, j.DeadLetterTopic, other), Write: []string{j.SnapshotTopic, j.DeadLetterTopic},
			Groups: []string{cmp.Or(j.Args["group"], defaultGroup)}, Transactions: []string{"weir-popularity/" + j.SnapshotTopic + "/*"},
		}
	case j.Jar != "": // a user-supplied application may both read and write
		return access.Rights{Read: nonEmpty(j.Topic), Write: nonEmpty(j.Topic), Groups: sparkGroups()}
	default:
		return access.Rights{Read: []string{j.Topic}, Write: []string{j.SnapshotTopic, j.DeadLetterTopic}, Groups: sparkGroups()}
	}
}

// exporterRights allows the metrics exporter to describe everything, but not to read any records.
func exporterRights() access.Rights {
	return access.Rights{Rules: []access.Rules{{Allow: []string{access.Describe}, Topics: []string{"*"}, Groups: []string{"*"}, Cluster: true}}}
}

// nonEmpty drops the empty names from topics.
func nonEmpty(topics ...string) []string {
	return slices.DeleteFunc(topics, func(name string) bool { return name == "" })
}

// sparkGroups returns the pattern of the consumer groups that Spark generates for its executors.
func sparkGroups() []string { return []string{"spark-kafka-*"} }

// defaultHTTPPort is the default port of a calculator's web page. It lies above the jobs' metrics ports.
const defaultHTTPPort = 9480

func (c *checker) jobHTTP(path string, j *Job) {
	h := j.HTTP
	if h == nil {
		return
	}
	if j.Kind != Popularity {
		c.add(path, "is only supported for jobs of kind %s, which serve a web page; remove it", Popularity)
		return
	}
	c.port(path+".port", &h.Port, defaultHTTPPort)
	others := slices.ContainsFunc(c.config.Machines, func(m Machine) bool { return m.Name == j.Machine && !m.Container })
	switch {
	case h.Access == "" && !others:
		h.Access = Public
	case h.Access == "":
		c.add(path+".access", "is required; use %s to allow anyone who can reach the machine, or %s to require an access link or token", Public, Token)
	case h.Access != Public && h.Access != Token:
		c.add(path+".access", "must be %[2]s or %[3]s, got %[1]q", h.Access, Public, Token)
	}
	if user := c.portUser(j); user != "" {
		c.add(path+".port", "port %d is already used by %s on the same machine; choose a different port", h.Port, user)
	} else if h.Port > 0 && h.Port < address.FirstFreePort {
		c.add(path+".port", "port %d is a privileged port; use %d or higher", h.Port, address.FirstFreePort)
	}
}
