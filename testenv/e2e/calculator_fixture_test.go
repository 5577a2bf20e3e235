package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// trial is an exactly-once test harness. It runs a producer and calculators on the host, with a dedicated topic
// and state, and injects faults. No message may be lost or counted twice.
type trial struct {
	*floodTopic
	random *rand.Rand
	// storeFlags holds the calculator flags that select the state store.
	storeFlags []string
	// group is the consumer group to which the calculators mirror their offsets.
	group       string
	producer    *producerProcess
	calculators []*calculator
	// starts is the number of times that counting has started from the beginning of the topic.
	starts int
	// programs replaces the bin directory from which calculators are started.
	programs string
}

// Settings for a trial's producer. The rate is high enough for every commit to contain messages, and low enough
// to recount them one by one.
const (
	trialSeed = 14
	trialRun  = "trial"
	trialRate = "20000"
	// trialLinger reduces the load on the brokers from 600 to 60 requests per second.
	trialLinger = "50ms"
)

// calculator is a running weir-popularity process. logFile is the path of its captured stderr.
type calculator struct {
	*exec.Cmd
	logFile string
}

// newTrial creates the topics for a trial. The same seed reproduces the order of the faults, but not their
// exact timing.
func newTrial(t *testing.T, topic string, seed uint64, storeFlags ...string) *trial {
	t.Helper()
	x := &trial{floodTopic: newFloodTopic(t, topic), random: rand.New(rand.NewPCG(seed, 0)), storeFlags: storeFlags, group: topic, starts: 1}
	x.shape.Bad, x.shape.Late = 0.001, 0.01
	x.createOutputTopics(x.snapshots(), x.deadLetterTopic())
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("in this order again: WEIR_SOAK_SEED=%d", seed)
		}
	})
	return x
}

// createOutputTopics creates the compacted topics that a calculator publishes to.
func (x *trial) createOutputTopics(topics ...string) {
	x.t.Helper()
	compact := "compact"
	for _, name := range topics {
		detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 3, ConfigEntries: map[string]*string{"cleanup.policy": &compact}}
		if err := x.admin.CreateTopic(name, detail, false); err != nil {
			x.t.Fatal(err)
		}
		x.t.Cleanup(func() {
			if err := x.removeTopic(name); err != nil {
				x.t.Errorf("remove topic %s: %v", name, err)
			}
		})
	}
}

// in returns a copy of the trial for use in subtest t.
func (x *trial) in(t *testing.T) *trial {
	inner, l := *x, *x.floodTopic
	l.t = t
	inner.floodTopic, inner.calculators = &l, nil
	return &inner
}

// removeTopic deletes a topic using a new client, because the shared one may already be closed.
func (x *trial) removeTopic(name string) error {
	admin, err := sarama.NewClusterAdmin(brokers, x.client.Config())
	if err != nil {
		return err
	}
	return errors.Join(admin.DeleteTopic(name), admin.Close())
}

func (x *trial) snapshots() string       { return x.topic + ".popularity" }
func (x *trial) deadLetterTopic() string { return x.topic + ".dead-letter" }

// produce starts the producer, resuming its run if it has run before.
func (x *trial) produce() {
	x.t.Helper()
	x.producer = x.start("--seed", fmt.Sprint(trialSeed), "--run-id", trialRun, "--throughput", trialRate, "--linger", trialLinger,
		"--bad", fmt.Sprint(x.shape.Bad), "--late", fmt.Sprint(x.shape.Late))
}

// startCalculator starts or restarts a calculator instance. It uses a short commit interval, because commits
// are where bugs are most likely.
func (x *trial) startCalculator(instance int) {
	x.t.Helper()
	x.startCalculatorWith(instance, append([]string{"--group", x.group, "--instance", fmt.Sprintf("instance-%d", instance)}, x.storeFlags...)...)
}

func (x *trial) startCalculatorWith(instance int, args ...string) {
	x.t.Helper()
	logFile, err := os.CreateTemp(x.t.TempDir(), "said-")
	if err != nil {
		x.t.Fatal(err)
	}
	defer logFile.Close() // the child process has its own descriptor
	c := &calculator{logFile: logFile.Name()}
	c.Cmd = exec.Command(filepath.Join(cmp.Or(x.programs, filepath.Join(shared.dir, "bin")), "jobs", "linux-"+runtime.GOARCH, "weir-popularity"),
		append([]string{"--bootstrap-server", strings.Join(brokers, ","), "--topic", x.topic, "--interval", "100ms",
			"--snapshot-interval", "1s", "--metrics-address", "127.0.0.1:0"}, args...)...)
	c.Stderr = logFile
	if err := c.Start(); err != nil {
		x.t.Fatal(err)
	}
	x.calculators = slices.Grow(x.calculators, instance+1)[:max(len(x.calculators), instance+1)]
	x.calculators[instance] = c
	x.t.Cleanup(func() { // the process is still running only if the test failed
		if c.ProcessState == nil {
			_ = c.Process.Kill()
			_ = c.Wait()
		}
		if x.t.Failed() {
			x.t.Logf("a calculator said:\n%s", c.end())
		}
	})
}

// maxLogBytes is the number of trailing bytes of a calculator's output to show on failure.
const maxLogBytes = 8 << 10

func (c *calculator) text() string {
	text, err := os.ReadFile(c.logFile)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func (c *calculator) end() string {
	text := c.text()
	if before, stacks, dumped := strings.Cut(text, "SIGQUIT"); dumped {
		return before[max(0, len(before)-maxLogBytes):] + stacks[:min(len(stacks), 10*maxLogBytes)]
	}
	return text[max(0, len(text)-maxLogBytes):]
}

// stop sends a signal to a calculator and checks its exit code, which is -1 if it was killed.
func (x *trial) stop(instance int, signal syscall.Signal, code int) {
	x.t.Helper()
	c := x.calculators[instance]
	if err := c.Process.Signal(signal); err != nil {
		x.t.Fatal(err)
	}
	x.await(c, code)
}

// exitTimeout bounds how long a calculator may take to exit after a signal or a fatal error. It allows itself
// 20s to publish its last commit and 5s to release its partitions.
const exitTimeout = time.Minute

// await waits for a calculator to exit and checks its exit code. On timeout, it sends SIGQUIT to get a
// goroutine dump.
func (x *trial) await(c *calculator, code int) {
	x.t.Helper()
	timer := time.AfterFunc(exitTimeout, func() { _ = c.Process.Signal(syscall.SIGQUIT) })
	_ = c.Wait() // the exit code is checked below
	if timer.Stop(); c.ProcessState.ExitCode() != code {
		x.t.Fatalf("the calculator ended with exit code %d, want %d\n%s", c.ProcessState.ExitCode(), code, c.end())
	}
}

// awaitLog waits until a calculator has logged a message the given number of times.
func (x *trial) awaitLog(instance int, what string, times int) {
	x.t.Helper()
	x.until(fmt.Sprintf("the calculator %d says %q", instance, what), func() bool {
		return strings.Count(x.calculators[instance].text(), what) >= times
	})
}

// sleepRandom sleeps for a random duration up to limit, to vary the timing of faults.
func (x *trial) sleepRandom(limit time.Duration) {
	time.Sleep(time.Duration(x.random.Int64N(int64(limit))))
}

// ends returns each partition's end offset, including transaction markers.
func (x *trial) ends() (ends [3]int64) {
	x.t.Helper()
	for partition := range ends {
		end, err := x.client.GetOffset(x.topic, int32(partition), sarama.OffsetNewest)
		if err != nil {
			x.t.Fatal(err)
		}
		ends[partition] = end
	}
	return ends
}

// awaitCounted waits until every record in the topic has been counted and committed.
func (x *trial) awaitCounted() {
	x.t.Helper()
	ends := x.ends()
	x.until("everything is counted", func() bool { return x.mirrored() == ends })
}

// mirrored returns the group's committed offsets, or zeros if they are currently unavailable.
func (x *trial) mirrored() [3]int64 { return [3]int64(x.mirroredOf(0, 1, 2)) }

func (x *trial) mirroredOf(partitions ...int32) []int64 {
	next := make([]int64, len(partitions))
	offsets, err := x.admin.ListConsumerGroupOffsets(x.group, map[string][]int32{x.topic: partitions})
	if err != nil {
		_ = x.client.RefreshCoordinator(x.group) // the coordinator may have moved; the caller retries
		return next
	}
	for i, partition := range partitions {
		if block := offsets.GetBlock(x.topic, partition); block != nil {
			next[i] = max(0, block.Offset)
		}
	}
	return next
}

// killBroker kills a broker, calls whileDown, and waits for the broker to rejoin the ISR.
func (x *trial) killBroker(name string, whileDown func()) {
	x.t.Helper()
	pid := mainPID(x.t, name, "weir-kafka.service")
	inside(x.t, name, "kill", "-KILL", pid)
	whileDown()
	x.until("the broker is back in sync", func() bool { return mainPID(x.t, name, "weir-kafka.service") != pid && x.healthy() })
}

// killAndRestart kills and restarts a calculator and then the producer, each after a random delay.
func (x *trial) killAndRestart(instance int) {
	x.t.Helper()
	x.sleepRandom(time.Second)
	x.stop(instance, syscall.SIGKILL, -1)
	x.startCalculator(instance)
	x.sleepRandom(time.Second)
	x.end(x.producer, syscall.SIGKILL, -1)
	x.produce()
}

// smallDisk mounts a tmpfs of the given size. If the user is not allowed to mount, it returns an ordinary
// directory and limited is false.
func smallDisk(t *testing.T, bytes int) (dir string, limited bool) {
	t.Helper()
	dir = t.TempDir()
	err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes))
	if errors.Is(err, syscall.EPERM) {
		t.Log("NOT TESTED: a full disk, as to mount a small one takes root")
		return dir, false
	}
	if err != nil {
		t.Fatalf("mount a small disk: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir, true
}

// fillDisk fills the file system that holds dir until empty is called.
func fillDisk(t *testing.T, dir string) (empty func()) {
	t.Helper()
	ballast := filepath.Join(dir, "ballast")
	file, err := os.Create(ballast)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	block := make([]byte, 4096)
	for err == nil {
		_, err = file.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("fill the disk: %v", err)
	}
	return func() {
		if err := os.Remove(ballast); err != nil {
			t.Fatal(err)
		}
	}
}

// fullDisk checks that the calculator exits on a full disk, both while running and at startup, and resumes once
// space is freed.
func (x *trial) fullDisk(dir string) {
	x.t.Helper()
	empty := fillDisk(x.t, dir)
	x.await(x.calculators[0], 1)
	x.startCalculator(0)
	x.await(x.calculators[0], 1)
	wantAll(x.t, x.calculators[0].text(), "no space left on device")
	empty()
	x.startCalculator(0)
}

// finish stops the producer, waits until everything is counted, and stops the calculators.
func (x *trial) finish() {
	x.t.Helper()
	x.end(x.producer, syscall.SIGTERM, 0)
	x.awaitCounted()
	for i := range x.calculators {
		x.stop(i, syscall.SIGTERM, 0)
	}
}

// faultSeed returns the seed for the order of faults: WEIR_SOAK_SEED if it is set, or a random value.
func faultSeed(t *testing.T) uint64 {
	t.Helper()
	var seed uint64
	if _, err := fmt.Sscan(cmp.Or(os.Getenv("WEIR_SOAK_SEED"), fmt.Sprint(rand.Uint64())), &seed); err != nil {
		t.Fatalf("WEIR_SOAK_SEED: %v", err)
	}
	return seed
}
