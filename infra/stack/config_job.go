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

	"weir/infra/carry"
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

// manifestLimit bounds what is read of a jar's manifest, in bytes: large ones have an entry for each file.
const manifestLimit = 1 << 20

// checkJar says which key of a job does not fit its jar, and why; Spark would find it out after the start.
func (j Job) checkJar() (key string, err error) {
	jar, err := zip.OpenReader(j.Jar)
	if err != nil {
		return "jar", fmt.Errorf("%s is no jar: %w", j.Jar, err)
	}
	defer jar.Close() //nolint:errcheck // it was only read
	if j.Class != "" {
		_, err := fs.Stat(jar, strings.ReplaceAll(j.Class, ".", "/")+".class")
		if errors.Is(err, fs.ErrNotExist) && j.Packages == "" {
			return "class", fmt.Errorf("%s is not in %s; write the full name, such as forum.Main", j.Class, j.Jar)
		}
		return "", nil
	}
	manifest, err := jar.Open("META-INF/MANIFEST.MF")
	if err == nil {
		defer manifest.Close() //nolint:errcheck // it was only read
		var text []byte
		text, err = io.ReadAll(io.LimitReader(manifest, manifestLimit))
		for line := range strings.Lines(string(text)) {
			if name, _, _ := strings.Cut(line, ":"); strings.EqualFold(name, "Main-Class") {
				return "", nil
			}
		}
	}
	return "class", errors.Join(fmt.Errorf("is missing, and %s names no main class; write its full name, such as forum.Main", j.Jar), err)
}

// jobBinary returns the path of the program for the job's machine: where `make build` puts it,
// or where `ops fetch` has put a copy.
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
	return built // what needs it says that it is not there
}

// jobProgram returns the path of a job's program, relative to a directory of programs.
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

// JobBinaries returns the paths of the jobs' programs on this computer, by their place in a
// directory that `ops fetch` fills. root is the project's directory.
func (c Config) JobBinaries(root string) map[string]string {
	binaries := map[string]string{}
	for _, j := range c.Jobs {
		if j.Jar != "" { // which is a person's own
			continue
		}
		binaries[c.jobProgram(j)] = c.jobBinary(root, j)
	}
	if c.exportsKafkaMetrics() {
		binaries[c.jobProgram(c.exporter())] = c.jobBinary(root, c.exporter())
	}
	return binaries
}

// jobFlags returns the program's flags: those that follow from the cluster, then those under
// args, which must not repeat the others.
func (c Config) jobFlags(index int, cluster inventory.Cluster) (flags []string, reserved problem.List) {
	j := c.Jobs[index]
	managed := c.managedFlags(index, cluster)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if _, ours := managed[key]; ours {
			reserved.Add(join(fmt.Sprintf("jobs[%d].args", index), key), "is set by weir; leave it out")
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

// comparedWith returns the topic with the results of the job on Spark that counts the same as a
// calculator.
func (c Config) comparedWith(j Job) (results string, compared bool) {
	i := slices.IndexFunc(c.Jobs, func(o Job) bool { return o.Kind == OnSpark && o.Jar == "" && o.Topic == j.Topic })
	if i < 0 {
		return "", false
	}
	return c.Jobs[i].SnapshotTopic, true
}

// Flags of jobs that repeat what the stack file declares.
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

// jobSpec returns the specification of a program of weir's own.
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
	// checkLimit is for a program that reads its flags: some milliseconds.
	checkTimeout = 10 * time.Second
	// refusedUsage is the exit code of a program that refuses its flags.
	exitUsage = 2
	// mostRefusal bounds what is shown of its last line.
	maxFlagErrorBytes = 1000
)

// CheckJobs has the jobs' programs read their flags, before anything is declared: a service with
// flags that its program refuses is started again for ever. root is the project's directory.
func (c Config) CheckJobs(ctx context.Context, root string) problem.List {
	var problems problem.List
	cluster := c.Inventory(root)
	for i, j := range c.Jobs {
		flags, reserved := c.jobFlags(i, cluster)
		if problems = append(problems, reserved...); len(reserved) > 0 {
			continue
		}
		if j.Kind == OnSpark { // Java takes seconds to say what is wrong with flags
			if j.Jar == "" {
				continue
			}
			if key, err := j.checkJar(); err != nil {
				problems.Add(fmt.Sprintf("jobs[%d].%s", i, key), "%v", err)
			}
			continue
		}
		if sent := c.jobBinary(root, j); !Readable(sent) {
			problems.Add(fmt.Sprintf("jobs[%d]", i), "its program %s is missing: run make build", displayPath(root, sent))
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

// typed returns a program's path as people type it in the project's directory.
func displayPath(root, program string) string {
	if here, err := filepath.Rel(root, program); err == nil {
		return here
	}
	return program
}

// argsPath leads to the flag of which a program speaks, or to all of them.
func (j Job) argsPath(index int, message string) string {
	at := fmt.Sprintf("jobs[%d].args", index)
	for _, key := range slices.Sorted(maps.Keys(j.Args)) {
		if regexp.MustCompile("--" + regexp.QuoteMeta(key) + `([^a-zA-Z0-9-]|$)`).MatchString(message) {
			return join(at, key)
		}
	}
	return at
}

// localBinary returns the path of a job's program that runs on this computer, which may have
// another architecture than the machine.
func (c Config) localBinary(root string, j Job) string {
	local := filepath.Join(programs.Dir(root), "jobs", "linux-"+runtime.GOARCH, "weir-"+j.Kind)
	if Readable(local) {
		return local
	}
	return c.jobBinary(root, j)
}

// refusal returns the reason why a program refuses flags. It returns nil if the program accepts
// them, and also if that cannot be checked here: the program does not run on this computer, or
// is too old to check.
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

// firstMetricsPort is the first job's; each further job has the next that is free.
const firstMetricsPort = 9401

// metricsPorts lets jobs that the stack has keep the ports of their metrics: with another port, a job
// restarts. One that is about to be removed has its port until then.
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

// metricsPort returns the port of a job's metrics, also for a config that was not parsed.
func (c Config) metricsPort(index int) int {
	return cmp.Or(c.Jobs[index].metricsPort, firstMetricsPort+index)
}

func (c Config) metricsAddress(index int) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(c.metricsPort(index)))
}

// ownState returns the file with a stack's state where that is kept in the project.
func localStateFile(root, project, stack string) string {
	return filepath.Join(root, workDir, "state", ".pulumi", "stacks", project, stack+".json")
}

// JobPorts is like PortsIn, for a state in the project in root, whatever that is called.
func JobPorts(root, stack string) map[string]int {
	files, _ := filepath.Glob(localStateFile(root, "*", stack))
	if len(files) != 1 {
		return nil
	}
	return PortsIn(files[0])
}

// PortsIn reads from the file with a stack's state at which ports its jobs show their metrics, by name.
// It is empty where there is none, as before the first up.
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
	_ = json.Unmarshal(text, &saved) // a state that is damaged is reported by whoever changes it
	ports := map[string]int{}
	for _, raw := range saved.Checkpoint.Latest.Resources {
		var job struct {
			Type   string
			Inputs struct {
				Name   string
				Args   []string
				Number int // of a job on Spark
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

// usualGroup is the consumer group of a calculator whose args name none.
const defaultGroup = "user-behavior-topic-message-consumer-group"

// jobRights returns what a job must be allowed: no more than its kind and topics need.
func (c Config) jobRights(index int) access.Rights {
	switch j := c.Jobs[index]; {
	case j.Kind == Producer: // it reads how far an earlier run came
		return access.Rights{Write: []string{j.Topic}, Read: []string{j.Topic}, Transactions: []string{"weir-producer/" + j.Topic + "/*"}}
	case j.Kind == Popularity: // after a stop it reads which dead letters have arrived
		other, _ := c.comparedWith(j)
		return access.Rights{
			Read: nonEmpty(j.Topic, j.SnapshotTopic, j.DeadLetterTopic, other), Write: []string{j.SnapshotTopic, j.DeadLetterTopic},
			Groups: []string{cmp.Or(j.Args["group"], defaultGroup)}, Transactions: []string{"weir-popularity/" + j.SnapshotTopic + "/*"},
		}
	case j.Jar != "": // somebody's own program, which may do both
		return access.Rights{Read: nonEmpty(j.Topic), Write: nonEmpty(j.Topic), Groups: sparkGroups()}
	default:
		return access.Rights{Read: []string{j.Topic}, Write: []string{j.SnapshotTopic, j.DeadLetterTopic}, Groups: sparkGroups()}
	}
}

// exporterRights lets the program that watches groups see everything, and read no record.
func exporterRights() access.Rights {
	return access.Rights{Rules: []access.Rules{{Allow: []string{access.Describe}, Topics: []string{"*"}, Groups: []string{"*"}, Cluster: true}}}
}

// present leaves out the names that a job does not have.
func nonEmpty(topics ...string) []string {
	return slices.DeleteFunc(topics, func(name string) bool { return name == "" })
}

// sparkGroups are the groups that Spark's executors read in: it makes their names.
func sparkGroups() []string { return []string{"spark-kafka-*"} }

// defaultHTTPPort is the calculator's page, beyond the ports of the jobs' metrics.
const defaultHTTPPort = 9480

func (c *checker) jobHTTP(path string, j *Job) {
	h := j.HTTP
	if h == nil {
		return
	}
	if j.Kind != Popularity {
		c.add(path, "is only for a job of kind %s, which has a page; take it out", Popularity)
		return
	}
	c.port(path+".port", &h.Port, defaultHTTPPort)
	others := slices.ContainsFunc(c.config.Machines, func(m Machine) bool { return m.Name == j.Machine && !m.Container })
	switch {
	case h.Access == "" && !others:
		h.Access = Public
	case h.Access == "":
		c.add(path+".access", "is missing; write %s, and everybody who reaches the machine may look, or %s, and those with a link or a token", Public, Token)
	case h.Access != Public && h.Access != Token:
		c.add(path+".access", "is %q; write %s or %s", h.Access, Public, Token)
	}
	if user := c.portUser(j); user != "" {
		c.add(path+".port", "is %d, which %s has on the same machine; write another", h.Port, user)
	} else if h.Port > 0 && h.Port < address.FirstFreePort {
		c.add(path+".port", "is %d, which only root may listen on; write one from %d on", h.Port, address.FirstFreePort)
	}
}
