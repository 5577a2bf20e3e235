//go:build soak

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

const batchesConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true, rack: a}
      - {name: k-2, address: NET.12, container: true, rack: a}
      - {name: k-3, address: NET.13, container: true, rack: b}
      - {name: k-4, address: NET.14, container: true, rack: b}
      - {name: k-5, address: NET.15, container: true, rack: c}
      - {name: k-6, address: NET.16, container: true, rack: c}
      - {name: q-1, address: NET.21, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 256m
      controllerHeap: 256m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
      logLevels: {root: WARN}
      brokers: {k-1: 1, k-2: 2, k-3: 3, k-4: 4, k-5: 5, k-6: 6}
      controllers: {q-1: 3001}
      KEYS
    topics:
      - {name: orders, partitions: 6, replicationFactor: 3}
`

const batchesNet = "172.30.25"

// batchesCluster has six brokers in three racks, and a dedicated controller.
type batchesCluster struct{ reassignCluster }

func TestBatches_Soak(t *testing.T) {
	c := batchesCluster{reassignCluster{project: newTestProject(t), stack: stackName + "-batches"}}
	for i := range 6 {
		c.brokers = append(c.brokers, fmt.Sprintf("%s.%d:9092", batchesNet, 11+i))
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	c.declare(t, "")
	c.run(t, 0, "up --yes --no-verify")
	// This is the assignment that released versions gave to the topic of ops verify.
	c.create(t, "weir-verify", 0, []int32{1, 2, 3}, []int32{2, 3, 4}, []int32{3, 4, 5}, []int32{4, 5, 6}, []int32{5, 6, 1}, []int32{6, 1, 2})
	var single time.Duration
	c.underLoad(t, "one_at_a_time", func(t *testing.T) { single = c.timeRoll(t) })
	c.allowBatches(t)
	c.underLoad(t, "roll", func(t *testing.T) {
		if took := c.timeRoll(t, racksInTurn...); single > 0 {
			t.Logf("batches are %.2f times as fast as one at a time", single.Seconds()/took.Seconds())
		}
	})
	c.underLoad(t, "up_resumes_an_interrupted_batch", c.resumesUp)
	c.underLoad(t, "reboot", func(t *testing.T) {
		c.run(t, 0, "roll --reboot --only k-1,k-2 --yes")
		c.wantBatches(t, racksInTurn[0])
	})
}

// underLoad runs a subtest while a client writes, and checks that no write fails or is lost.
func (c batchesCluster) underLoad(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		writes := startLoad(t, name, c.brokers)
		test(t)
		writes.logPause(t)
		writes.finish(t)
	})
}

var racksInTurn = []string{"k-1,k-2", "k-3,k-4", "k-5,k-6"}

func (c batchesCluster) declare(t *testing.T, keys string) {
	t.Helper()
	check(t, c.write(c.stack, strings.NewReplacer("NET", batchesNet, "KEYS", keys).Replace(batchesConfig)))
}

func (c batchesCluster) pids(t *testing.T) (all []string) {
	t.Helper()
	for i := range c.brokers {
		all = append(all, on(t, testenv.Machine{Stack: c.stack, Name: fmt.Sprint("k-", i+1)}, "systemctl show --property=MainPID weir-kafka.service"))
	}
	return all
}

// allowBatches declares the limit, and lets ops verify move its own topic out of the way.
func (c batchesCluster) allowBatches(t *testing.T) {
	before := c.pids(t)
	c.declare(t, "maxConcurrentRestarts: 2")
	c.run(t, 0, "up --yes --no-verify")
	if after := c.pids(t); !slices.Equal(before, after) {
		t.Errorf("after declaring the limit: got PIDs %q, want %q", after, before)
	}
	wantAll(t, c.run(t, 0, "roll --dry-run"), "1. k-1  (it shares partition weir-verify-0 with k-2)")
	c.run(t, 0, "verify --only probe,groups")
	wantAll(t, c.run(t, 0, "roll --dry-run"), "1. k-1, k-2  (together", "2. k-3, k-4  (together", "3. k-5, k-6  (together")
}

func (c batchesCluster) timeRoll(t *testing.T, batches ...string) time.Duration {
	began := time.Now()
	c.run(t, 0, "roll --yes")
	took := time.Since(began)
	t.Logf("the rolling restart took %s; load averages: %s", took.Round(100*time.Millisecond), must(os.ReadFile("/proc/loadavg"))(t))
	t.Log(c.mustOps(t, 0, "runs", "show", "last", "--stack", c.stack).stdout)
	c.wantBatches(t, batches...)
	return took
}

var loggedBatch = regexp.MustCompile(`"batch":\[([^]]*)\]`)

// wantBatches checks the batches in the log of the last run, and its receipt.
func (c batchesCluster) wantBatches(t *testing.T, want ...string) {
	t.Helper()
	log := strings.Join(strings.Fields(c.mustOps(t, 0, "runs", "show", "last", "--stack", c.stack, "-o", "json").stdout), "")
	var got []string
	for _, match := range loggedBatch.FindAllStringSubmatch(log, -1) {
		got = append(got, strings.ReplaceAll(match[1], `"`, ""))
	}
	if got = slices.Compact(slices.Sorted(slices.Values(got))); !slices.Equal(got, want) {
		t.Errorf("got the batches %q, want %q", got, want)
	}
	c.forStack(c.stack).wantReceipt(t)
}

// resumesUp kills ops up while the brokers of its first batch are starting.
func (c batchesCluster) resumesUp(t *testing.T) {
	before := c.pids(t)
	c.declare(t, "maxConcurrentRestarts: 2\n      overrides: [{machines: [k-1, k-2, k-3, k-4], heap: 264m}]")
	up := c.start(t, "up --yes --no-verify")
	up.until(t, "the first batch has restarted", func() bool {
		now := c.pids(t)
		return now[0] != before[0] && now[1] != before[1]
	})
	check(t, c.killAll())
	<-up.done
	wantAll(t, up.output(), "restarts weir-kafka.service on k-1, k-2, then k-3, k-4")
	wantAll(t, c.run(t, 0, "up --yes --no-verify"), "this run's receipt does not cover that run")
	c.forStack(c.stack).wantReceipt(t)
	for i, pid := range c.pids(t) {
		if restarted := pid != before[i]; restarted != (i < 4) {
			t.Errorf("k-%d restarted: got %t, want %t", i+1, restarted, i < 4)
		}
	}
	c.run(t, 0, "drift")
}
