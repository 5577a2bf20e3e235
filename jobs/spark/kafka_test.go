package spark

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"weir/testenv/child"

	"github.com/IBM/sarama"
)

// timeout allows for a JVM to start on a busy machine.
const timeout = 6 * time.Minute

// run runs a command and returns its output.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	c := exec.CommandContext(t.Context(), name, args...)
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// process is a child process that is killed when the test ends.
type process struct {
	command *exec.Cmd
	ended   chan struct{}
}

func start(t *testing.T, c *exec.Cmd) process {
	t.Helper()
	c.SysProcAttr = child.Bound(syscall.SysProcAttr{})
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	p := process{c, make(chan struct{})}
	go func() {
		defer close(p.ended)
		_ = c.Wait() // tests that care call exitCode
	}()
	t.Cleanup(p.kill)
	return p
}

func (p process) kill() {
	_ = p.command.Process.Kill() // the process may already have exited
	<-p.ended
}

// exitCode waits for the process to exit and returns its exit code.
func (p process) exitCode(t *testing.T) int {
	t.Helper()
	select {
	case <-p.ended:
		return p.command.ProcessState.ExitCode()
	case <-time.After(timeout):
		t.Fatalf("it still runs after %s", timeout)
		return 0
	}
}

// broker starts a Kafka broker and returns its address.
func broker(t *testing.T) string {
	t.Helper()
	software := run(t, "go", "run", "../../provision/release/linked", "kafka", "4.4.0")
	dir := t.TempDir()
	clients, controllers := child.Port(t), child.Port(t)
	settings := filepath.Join(dir, "server.properties")
	write(t, settings, fmt.Sprintf(`process.roles=broker,controller
node.id=1
listeners=CLIENTS://127.0.0.1:%d,CONTROLLERS://127.0.0.1:%d
listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLERS:PLAINTEXT
inter.broker.listener.name=CLIENTS
controller.listener.names=CONTROLLERS
controller.quorum.voters=1@127.0.0.1:%d
log.dirs=%s/data
auto.create.topics.enable=false
log.retention.ms=-1
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
`, clients, controllers, controllers, dir))
	java := []string{"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", software + "/libs/*"}
	run(t, "java", append(java, "kafka.tools.StorageTool", "format", "--config", settings, "--cluster-id", "d2VpciBzcGFyayB0ZXN0cw")...)
	c := exec.Command("java", append(java, "kafka.Kafka", settings)...)
	c.Stdout, c.Stderr = file(t, dir+"/broker.log"), nil
	start(t, c)
	return fmt.Sprintf("127.0.0.1:%d", clients)
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func file(t *testing.T, name string) *os.File {
	t.Helper()
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() }) // tests read the file by name, so a close error is harmless
	return f
}

// waitFor polls cond until it is true, and fails the test on timeout. what describes the condition.
func waitFor(t *testing.T, what string, cond func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !cond(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("within %s not: %s", timeout, what)
		}
	}
}

func connect(t *testing.T, address string) (client sarama.Client) {
	t.Helper()
	config := sarama.NewConfig()
	config.Version = sarama.V2_6_0_0
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	waitFor(t, "the broker answers", func() (ok bool) {
		var err error
		client, err = sarama.NewClient([]string{address}, config)
		return err == nil
	})
	t.Cleanup(func() { _ = client.Close() })
	return client
}
