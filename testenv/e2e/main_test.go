package e2e

import (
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

// stackName is the stack of the shared cluster, and bareStack is the stack of machines that belong to no
// cluster. Overriding them lets two test runs share a host, because each run cleans up only its own stacks.
var (
	stackName = cmp.Or(os.Getenv("WEIR_E2E_STACK"), "e2e")
	bareStack = cmp.Or(os.Getenv("WEIR_E2E_BARE"), "e2e-bare")
	// bareSystem is the Linux distribution of the bare machines, or "" for Debian 12. Set it together with a
	// different bareStack to run their tests on another distribution.
	bareSystem = os.Getenv("WEIR_E2E_SYSTEM")
	bareSubnet = cmp.Or(os.Getenv("WEIR_E2E_BARE_SUBNET"), "172.30.79.0/24")
)

// classes is the directory in which all machines share their Java class data archives, which halve the cost of
// starting a server. Some tests later switch to another directory.
var classes = release.Shared()

// quickJVM holds JVM options that halve startup time. Tests also look for them on a server's command line.
const quickJVM = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"

// keptProject, if set, is a directory that preserves the shared cluster's project, and therefore the cluster,
// between runs. This avoids waiting for a new cluster when iterating on a single test. The ops down scenario still
// removes the cluster.
var keptProject = os.Getenv("WEIR_E2E_KEEP")

// stackConfig is the config of the shared cluster. It detects a dead broker after 6s, whereas the clusters in
// the adoption tests use the default of 18s.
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
	if flag.Lookup("test.list").Value.String() != "" { // listing tests must not run or remove anything
		os.Exit(m.Run())
	}
	os.Exit(withDefaultLink(func() int { return run(m) }))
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
		shared.project, err = projectIn(dir)
		shared.project = shared.forStack(stackName).namingContainers("weir-", 3)
	}
	if err == nil {
		err = sweep(ctx) // clean up after a killed run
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

// lockStacks locks this run's stacks until the process exits. It returns an error if another run is using them,
// because this run would remove that run's machines.
func lockStacks() error {
	for _, stack := range []string{stackName, bareStack} {
		file, err := os.OpenFile(filepath.Join(os.TempDir(), "weir-e2e-"+stack+".lock"), os.O_CREATE|os.O_RDWR, 0o600)
		if err == nil {
			err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		}
		if err != nil {
			return fmt.Errorf("another run is using stack %s; set WEIR_E2E_STACK and WEIR_E2E_BARE to other names: %w", stack, err)
		}
		locks = append(locks, file)
	}
	return nil
}

// locks keeps the lock files reachable so that the garbage collector does not close them.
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

// cluster returns the shared cluster once it is healthy. The first call brings it up, and kills the first `ops
// up` partway through to test that the next one completes the install.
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
	eventually(t, "all brokers are running and in sync after the previous scenario", func() bool {
		missing = inSync(brokers)
		return missing == nil
	})
	elect(t, brokers)
	return shared.project
}

// elect runs a preferred leader election to undo leadership changes from earlier tests. The brokers would take
// minutes to rebalance leaders on their own.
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
	eventually(t, "every partition has its preferred leader", func() bool { return len(unpreferred(t, brokers)) == 0 })
}

// inSync returns an error unless every broker knows all the others and no partition is under-replicated. It
// queries each broker directly, because a dead broker can stay in the ISR until its session expires.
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
		return fmt.Errorf("got %d brokers, want %d", n, count)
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
				return fmt.Errorf("%s-%d: got ISR %v, want %v", topic, partition, synced, replicas)
			}
		}
	}
	return nil
}

func bringUp(t *testing.T) error {
	p := shared.project
	if err := p.writeFile(stackConfig); err != nil {
		return err
	}
	if keptProject == "" {
		// Exec fails until the machine exists, in which case the caller polls again.
		begun := func(ctx context.Context) bool {
			out, err := machine("weir-2").Exec(ctx, "ls", "/etc/weir")
			return err == nil && strings.Contains(out, "kafka")
		}
		if err := killOpsWhen(t, p, begun, "up"); err != nil {
			return err
		}
	}
	r, err := p.ops(context.WithoutCancel(t.Context()), "up")
	if err != nil {
		return err
	}
	if r.code != 0 {
		return fmt.Errorf("ops up: got exit code %d, want 0\n%s", r.code, r.all())
	}
	t.Logf("ops up:\n%s", r.stdout)
	return nil
}

// machine returns a handle to a machine of the shared cluster, for manipulating it through Docker.
func machine(name string) testenv.Machine { return testenv.Machine{Stack: stackName, Name: name} }

// brokers holds the addresses of the shared cluster's brokers, as seen from the host.
var brokers = []string{"172.30.78.11:9092", "172.30.78.12:9092", "172.30.78.13:9092"}

// database is the PostgreSQL server for tests that need one.
var database postgrestest.Server
