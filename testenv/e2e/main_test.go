// Package e2e tests weir from end to end: real containers with systemd and
// sshd, real SSH, real ZooKeeper and Kafka, and the programs that people run.
//
// One cluster serves all tests. The first test that needs it brings it up, and the
// last one, which tests just that, takes it down. Each test leaves the cluster
// healthy.
package e2e

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
	"weir/jobs/popularity/store/postgres/postgrestest"

	"github.com/IBM/sarama"

	"weir/provision/release"
	"weir/testenv"
)

// stackName is the stack of the shared cluster; the machines of bareStack belong to
// no cluster. The variables allow two runs on one computer: each removes the
// remains of its own stacks.
var (
	stackName = cmp.Or(os.Getenv("WEIR_E2E_STACK"), "e2e")
	bareStack = cmp.Or(os.Getenv("WEIR_E2E_BARE"), "e2e-bare")
	// bareSystem is the distribution of bare machines, if that is not Debian: with
	// another name for their stack, their tests can run on another distribution.
	bareSystem = os.Getenv("WEIR_E2E_SYSTEM")
	bareSubnet = cmp.Or(os.Getenv("WEIR_E2E_BARE_SUBNET"), "172.30.79.0/24")
)

// classes is the directory in which all machines keep their archives of Java classes: with
// them, servers start with half the work. Some tests use another directory later.
var classes = release.Shared()

// quickJVM starts in half the time, and is found again on the command line.
const quickJVM = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"

// keptProject is a directory in which the shared cluster's project is kept, and
// with it the cluster. It is for work on one test, without the wait for a new
// cluster each time. The test of down removes it.
var keptProject = os.Getenv("WEIR_E2E_KEEP")

// stackConfig is the config of the shared cluster. It notices a dead broker after 6 s, the
// clusters that tests take over after the usual 18 s.
const stackConfig = `config:
  weir:cluster:
    machines:
      - {name: weir-1, address: 172.30.78.11, container: true}
      - {name: weir-2, address: 172.30.78.12, container: true}
      - {name: weir-3, address: 172.30.78.13, container: true}
    containers: {subnet: 172.30.78.0/24}
    zookeeper: {heap: 256m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    kafka: {config: {zookeeper.session.timeout.ms: 6000, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}, heap: 512m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"}
    topics:
      - {name: user-behavior-topic, partitions: 3, replicationFactor: 3}
    jobs:
      - {name: producer, kind: producer, machine: weir-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: weir-2, topic: user-behavior-topic, http: {}}
`

// shared is the cluster that the tests share.
var shared struct {
	project
	once sync.Once
	err  error
}

// sweepTimeout bounds the removal of a few containers.
const sweepTimeout = 2 * time.Minute

func TestMain(m *testing.M) {
	flag.Parse()
	if flag.Lookup("test.list").Value.String() != "" { // it runs nothing, and removes nothing
		os.Exit(m.Run())
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	dir, err := "", lockStacks()
	if err == nil {
		dir, err = projectDir()
	}
	if err == nil {
		if keptProject == "" {
			defer os.RemoveAll(dir)
		}
		shared.project, err = newProject(dir)
	}
	if err == nil {
		err = sweep(ctx) // what a killed run left
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "end-to-end tests cannot begin:", err)
		return 1
	}
	defer database.Stop()
	code := m.Run()
	if err := sweep(context.WithoutCancel(ctx)); err != nil {
		fmt.Fprintln(os.Stderr, "end-to-end tests left machines behind:", err)
		return 1
	}
	return code
}

// alone returns an error if another run uses the same stacks, as the machines of that
// run would be removed. The locks are held until this process ends.
func lockStacks() error {
	for _, stack := range []string{stackName, bareStack} {
		file, err := os.OpenFile(filepath.Join(os.TempDir(), "weir-e2e-"+stack+".lock"), os.O_CREATE|os.O_RDWR, 0o600)
		if err == nil {
			err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		}
		if err != nil {
			return fmt.Errorf("another run has the machines of stack %s (WEIR_E2E_STACK and WEIR_E2E_BARE name others): %w", stack, err)
		}
		locks = append(locks, file)
	}
	return nil
}

// locks keeps the lock files from the garbage collector, which would close them.
var locks []*os.File

func projectDir() (string, error) {
	if keptProject != "" {
		return keptProject, os.MkdirAll(keptProject, 0o755)
	}
	return os.MkdirTemp("", "weir-e2e-")
}

func sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
	defer cancel()
	stacks := []string{stackName, bareStack}
	if keptProject != "" {
		stacks = stacks[1:]
	}
	for _, stack := range stacks {
		if _, err := testenv.Sweep(ctx, stack); err != nil {
			return err
		}
	}
	return nil
}

// cluster returns the shared cluster, healthy. The first call brings it up; its
// first `ops up` is killed in the middle, as the next must finish its work.
func cluster(t *testing.T) project {
	t.Helper()
	shared.once.Do(func() { shared.err = bringUp(t) })
	if shared.err != nil {
		t.Fatalf("the shared cluster did not come up: %v", shared.err)
	}
	var missing error
	defer func() {
		if missing != nil {
			t.Log(missing)
		}
	}()
	eventually(t, "every broker is at work and in sync, as the test before should have left them", func() bool {
		missing = inSync(brokers)
		return missing == nil
	})
	elect(t, brokers)
	return shared.project
}

// elect gives partitions back to their preferred leaders, which a test before took
// them from: brokers do so by themselves only minutes later.
func elect(t *testing.T, brokers []string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	partitions := map[string][]int32{}
	for _, p := range unpreferred(t, brokers) {
		i := strings.LastIndex(p, "-")
		id, err := strconv.Atoi(p[i+1:])
		if err != nil {
			t.Fatal(err)
		}
		partitions[p[:i]] = append(partitions[p[:i]], int32(id))
	}
	if len(partitions) == 0 {
		return
	}
	if _, err := admin.ElectLeaders(sarama.PreferredElection, partitions); err != nil {
		t.Fatal(err)
	}
	eventually(t, "every partition is led as it should be", func() bool { return len(unpreferred(t, brokers)) == 0 })
}

// inSync returns an error unless a cluster's brokers know each other and are in
// sync everywhere. Each broker is asked over a connection of its own: a dead one
// may be in sync in the eyes of others until its session ends.
func inSync(brokers []string) error {
	for _, broker := range brokers {
		if err := checkBrokerMetadata(broker, len(brokers)); err != nil {
			return fmt.Errorf("broker %s: %w", broker, err)
		}
	}
	return nil
}

func checkBrokerMetadata(broker string, count int) error {
	config := loadConfig()
	config.Metadata.Retry.Max = 0
	client, err := sarama.NewClient([]string{broker}, config)
	if err != nil {
		return err
	}
	defer client.Close()
	if n := len(client.Brokers()); n != count {
		return fmt.Errorf("it knows %d brokers of %d", n, count)
	}
	topics, err := client.Topics()
	if err != nil {
		return err
	}
	for _, topic := range topics {
		partitions, err := client.Partitions(topic)
		if err != nil {
			return err
		}
		for _, partition := range partitions {
			replicas, err := client.Replicas(topic, partition)
			if err != nil {
				return err
			}
			synced, err := client.InSyncReplicas(topic, partition)
			if err != nil {
				return err
			}
			if len(synced) < len(replicas) {
				return fmt.Errorf("of %s-%d the replicas %v are in sync, of %v", topic, partition, synced, replicas)
			}
		}
	}
	return nil
}

func bringUp(t *testing.T) error {
	p := shared.project
	if err := p.write(stackName, stackConfig); err != nil {
		return err
	}
	if keptProject == "" {
		// A machine that does not exist yet has none of them: it is asked again.
		begun := func(ctx context.Context) bool {
			out, err := machine("weir-2").Exec(ctx, "ls", "/etc/weir")
			return err == nil && strings.Contains(out, "kafka")
		}
		if err := killUpWhen(t, p, stackName, begun); err != nil {
			return err
		}
	}
	r, err := p.ops(context.WithoutCancel(t.Context()), "up", "--stack", stackName)
	if err != nil {
		return err
	}
	if r.code != 0 {
		return fmt.Errorf("ops up: exit code %d\n%s", r.code, r.all())
	}
	t.Logf("ops up said:\n%s", r.stdout)
	return nil
}

// killedUp begins a first install and kills it, with all of its processes, as soon as when holds.
func killUpWhen(t *testing.T, p project, stack string, when func(context.Context) bool, args ...string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), opsTimeout)
	defer cancel()
	cmd := p.command(ctx, append([]string{"up", "--stack", stack}, args...)...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		select {
		case err := <-ended:
			return fmt.Errorf("ops up ended before it could be killed: %v\n%s", err, output.String())
		case <-time.After(200 * time.Millisecond):
		}
		if when(ctx) {
			err := p.killAll()
			<-ended
			return err
		}
	}
}

// machine returns a machine of the shared cluster, for changes to it from outside.
func machine(name string) testenv.Machine { return testenv.Machine{Stack: stackName, Name: name} }

// brokers of the shared cluster, as this computer reaches them.
var brokers = []string{"172.30.78.11:9092", "172.30.78.12:9092", "172.30.78.13:9092"}

// database is the PostgreSQL server for the trials that need one.
var database postgrestest.Server
