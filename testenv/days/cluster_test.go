package days

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/testenv"
)

var (
	programs = flag.String("programs", "../../bin", "the bin directory of the build to test")
	subnet   = flag.String("subnet", "172.30.180", "the first three octets of the machines' addresses")
)

const (
	brokers = 4
	// commandTimeout allows for a rolling restart on a busy host.
	commandTimeout = 10 * time.Minute
)

var stack = cmp.Or(os.Getenv("WEIR_E2E_STACK"), "e2e") + "-days"

// The brokers apply retention and compaction within seconds, so that a harmful setting shows in the next steps.
const (
	quickJVM   = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
	kafkaLines = `      heap: 320m
      jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-%s.jsa"
      brokers: {k-1: 1, k-2: 2, k-3: 3, k-4: 4}
      config: {log.retention.check.interval.ms: 2000, log.cleaner.backoff.ms: 2000, log.segment.delete.delay.ms: 1000,
        log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 4, %s%s: %s}
`
)

// declaration is the content of the stack file.
type declaration struct {
	zookeeper bool
	// resource is the name of the Cluster resource, if a Pulumi program declares the cluster instead.
	resource string
	// strict is requireConfirmation.
	strict bool
	// fileValue is the value of fileSetting.
	fileValue string
	topics    map[string]topic
}

func (d declaration) clone() declaration {
	d.topics = maps.Clone(d.topics)
	for name, t := range d.topics {
		t.config = maps.Clone(t.config)
		d.topics[name] = t
	}
	return d
}

func (d declaration) String() string { return d.format(d.fileValue, d.topicList()) }

func (d declaration) format(fileValue, topics string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "config:\n  weir:cluster:\n    requireConfirmation: %t\n    containers: {subnet: %s.0/24}\n    machines:\n", d.strict, *subnet)
	for id := 1; id <= brokers; id++ {
		fmt.Fprintf(&text, "      - {name: %s, address: %s.%d, container: true}\n", machine(id), *subnet, 10+id)
	}
	mode, version, extra := "kraft", "4.4.0", "broker.heartbeat.interval.ms: 500, "
	if d.zookeeper {
		mode, version, extra = "zookeeper", "3.9.2", ""
		fmt.Fprintf(&text, "    zookeeper: {members: {k-1: 1, k-2: 2, k-3: 3}, heap: 256m, jvmOptions: %q}\n", quickJVM)
	}
	fmt.Fprintf(&text, "    kafka:\n      mode: %s\n      version: %s\n"+kafkaLines+"    topics: [%s]\n", mode, version, version, extra, fileSetting, fileValue, topics)
	return text.String()
}

func (d declaration) topicList() string {
	var entries []string
	for _, name := range slices.Sorted(maps.Keys(d.topics)) {
		t := d.topics[name]
		config, _ := json.Marshal(t.config) // strings always encode
		entries = append(entries, fmt.Sprintf("{name: %s, partitions: %d, replicationFactor: %d, deleteData: %t, config: %s}", name, t.partitions, t.replicas, t.deleteData, config))
	}
	return strings.Join(entries, ", ")
}

// shellFunction defines the command with which a script writes the stack file.
func (d declaration) shellFunction() string {
	return fmt.Sprintf("declare_topics() {\n  salt=$(grep -s ^encryptionsalt: Pulumi.%[1]s.yaml)\n  cat >Pulumi.%[1]s.yaml <<EOF\n$salt\n%sEOF\n}", stack, d.format("$1", "$2"))
}

// applyTo makes the changes that an update with this declaration makes, apart from deletions.
func (d declaration) applyTo(f facts) {
	f.set(d.fileValue, "broker", "file", fileSetting)
	for name, t := range d.topics {
		f.setTopic(name, t)
	}
}

func machine(id int) string { return fmt.Sprintf("k-%d", id) }

func bootstrap(ids ...int) (addresses []string) {
	for _, id := range ids {
		addresses = append(addresses, fmt.Sprintf("%s.%d:9092", *subnet, 10+id))
	}
	return addresses
}

// project is a directory in which the commands run. tools is empty unless it has a Pulumi program.
type project struct{ dir, tools string }

// link adds a symbolic link for each name.
func (p project) link(targets map[string]string) error {
	for name, target := range targets {
		target, err := filepath.Abs(target)
		if err == nil {
			err = os.Symlink(target, filepath.Join(p.dir, name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// declare replaces the cluster in the stack file, and keeps the lines that ops has added before it. It returns the
// command that does the same.
func (p project) declare(d declaration) (string, error) {
	if d.resource != "" {
		return p.declareProgram(d)
	}
	file := filepath.Join(p.dir, "Pulumi."+stack+".yaml")
	old, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	text := d.String()
	for line := range strings.Lines(string(old)) {
		if strings.HasPrefix(line, "encryptionsalt:") {
			text = line + text
		}
	}
	return fmt.Sprintf("declare_topics %s '%s'", d.fileValue, d.topicList()), os.WriteFile(file, []byte(text), 0o644)
}

// result is the outcome of a command.
type result struct {
	stdout, output string
	code           int
}

// run runs a command line. It returns an error only if the command could not start or did not finish.
func (p project) run(ctx context.Context, line string) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec env "+line)
	if args, isOps := strings.CutPrefix(line, "ops "); isOps {
		cmd = exec.CommandContext(ctx, filepath.Join(p.dir, "bin", "ops"), append(strings.Fields(args), "--stack", stack)...)
	}
	cmd.Dir, cmd.Env = p.dir, slices.Concat(os.Environ(), []string{"WEIR_ROOT=" + p.dir, "NO_COLOR=1", "PULUMI_STACK="}, p.pulumiVariables())
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		err = ctx.Err()
	}
	return result{stdout.String(), stdout.String() + stderr.String(), cmd.ProcessState.ExitCode()}, err
}

func stopBroker(ctx context.Context, id int) error {
	_, err := testenv.Machine{Stack: stack, Name: machine(id)}.Exec(ctx, "systemctl", "stop", "weir-kafka.service")
	return err
}
