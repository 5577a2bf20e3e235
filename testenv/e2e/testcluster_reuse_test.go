package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/ops/testcluster"
	"weir/provision/release"
	"weir/testenv"
)

// newReuser returns a shell whose reusable clusters are separate from the user's, and removes them after the test. The
// process gets the same environment.
func newReuser(t *testing.T) guest {
	downloads, err := release.DefaultDir()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("WEIR_CACHE", downloads)
	t.Setenv("GOCACHE", strings.TrimSpace(guest{prefix: []string{"env"}}.must(t, 0, "go env GOCACHE")))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("WEIR_SLOW", busyHost)
	t.Setenv("PATH", filepath.Join(repositoryOf(t), "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Cleanup(func() {
		if out, err := exec.Command("ops", "test", "--stop").CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})
	return newGuest(t)
}

// heldRun is an ops test without a command.
type heldRun struct {
	cmd       *exec.Cmd
	input     io.Closer
	notes     strings.Builder
	variables map[string]string
}

func holdCluster(t *testing.T, dir string, flags ...string) *heldRun {
	t.Helper()
	r := &heldRun{cmd: exec.Command("ops", append([]string{"test"}, flags...)...)}
	r.cmd.Dir, r.cmd.Stderr = dir, &r.notes
	r.input, _ = r.cmd.StdinPipe() // these fail only after a start, or without file descriptors
	output, _ := r.cmd.StdoutPipe()
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.end() })
	line, _ := bufio.NewReader(output).ReadBytes('\n')
	if err := json.Unmarshal(line, &r.variables); err != nil {
		t.Fatalf("got %q, want JSON\n%s", line, r.end())
	}
	return r
}

// end closes the run's input, and returns its notes.
func (r *heldRun) end() string {
	_ = r.input.Close()
	_ = r.cmd.Wait() // it may have been killed
	return r.notes.String()
}

// kill kills ops together with its keeper, and returns its notes once the cluster is unused.
func (r *heldRun) kill(t *testing.T, g guest) string {
	keeper, err := strconv.Atoi(strings.TrimSpace(g.must(t, 0, "pgrep -P "+strconv.Itoa(r.cmd.Process.Pid))))
	if err != nil {
		t.Fatal(err)
	}
	_ = syscall.Kill(keeper, syscall.SIGKILL)
	_ = r.cmd.Process.Kill()
	eventually(t, "the cluster is unused", func() bool { return !strings.Contains(g.must(t, 0, "ops test --list"), "held") })
	return r.end()
}

func mustStart(t *testing.T, o testcluster.Options) *testcluster.Cluster {
	t.Helper()
	c, err := testcluster.Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func mustClose(t *testing.T, clusters ...*testcluster.Cluster) {
	t.Helper()
	for _, c := range clusters {
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// produceTo returns the offset of a new record in partition 0.
func produceTo(t *testing.T, c *testcluster.Cluster, topic string) int64 {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap), kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), opsTimeout)
	defer cancel()
	record, err := client.ProduceSync(ctx, &kgo.Record{Topic: topic}).First()
	if err != nil {
		t.Fatal(err)
	}
	return record.Offset
}

func testReuse_SharesResetsAndReplaces(t *testing.T) {
	g, options := newReuser(t), testcluster.Options{Reuse: true}
	var runs [3]*testcluster.Cluster
	var errs [len(runs)]error
	var group sync.WaitGroup
	for i := range runs {
		group.Go(func() { runs[i], errs[i] = testcluster.Start(t.Context(), options) })
	}
	group.Wait()
	for i, c := range runs {
		if errs[i] != nil || c.Dir != runs[0].Dir {
			t.Fatalf("got %+v and error %v, want the cluster of the other runs", c, errs[i])
		}
		defer c.Close()
	}
	first := runs[0]
	wantAll(t, g.must(t, 0, "ops test --list"), first.Name, "held by 3 runs")
	produceTo(t, first, "orders")
	if err := first.Fault(t.Context(), testcluster.Kill, first.Machines[0]); err == nil {
		t.Fatal("got a fault in a shared cluster, want a refusal")
	}
	wantAll(t, g.must(t, 1, "ops test --reuse -- ops fault kill kafka-1"), "shares its cluster with 3 other runs")
	wantAll(t, g.must(t, 0, "ops test --reuse -- ops topic list"), "orders")
	mustClose(t, runs[:]...)
	wantAll(t, g.must(t, 0, "ops test --list"), first.Name, "idle, ends in 30 min")

	second := mustStart(t, options)
	own := second.Topic(t, testcluster.TopicOptions{Prefix: "shop.", Partitions: 2})
	if a, b := produceTo(t, second, "orders"), produceTo(t, second, own); second.Dir != first.Dir || a != 0 || b != 0 {
		t.Errorf("got %s with the offsets %d and %d, want %s with empty topics", second.Dir, a, b, first.Dir)
	}
	if other := second.Topic(t, testcluster.TopicOptions{}); other == own || produceTo(t, second, other) != 0 {
		t.Errorf("got the topics %s and %s, want two empty ones", own, other)
	}
	logs, err := second.Logs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, logs, "kafka-1: ", own+"-1")
	wantNone(t, logs, "Kafka Server started")

	// A faulted cluster accepts no further run, and ends with its own.
	if err := second.Fault(t.Context(), testcluster.Kill, second.Machines[0]); err != nil {
		t.Fatal(err)
	}
	third := mustStart(t, options)
	if third.Name == second.Name || produceTo(t, third, "orders") != 0 {
		t.Errorf("got %s after its fault, want a new cluster", third.Name)
	}
	mustClose(t, second)
	wantGone(t, second)
	wantAll(t, g.must(t, 0, "ops test --stop"), "cluster "+third.Name+" ends after its 1 current run")
	mustClose(t, third)
	wantGone(t, third)
	wantAll(t, g.must(t, 0, "ops test --list -o json"), "[]")
}

func testReuse_ReplacesChangedMachines(t *testing.T) {
	g := newReuser(t)
	g.must(t, 0, "ops test --reuse -- ops topic create orders --yes")
	wantNone(t, g.must(t, 0, "ops test --reuse -- sh -c 'ops topic list && ops exec --root -- touch /left'"),
		"replacing", "orders")
	const script = `ops test --reuse -- sh -c 'docker exec "weir-$PULUMI_STACK-kafka-1" test ! -e /left &&
docker kill "weir-$PULUMI_STACK-kafka-1"'`
	wantAll(t, g.must(t, 0, script), "replacing the reusable cluster: a run has called ops exec")
	wantAll(t, g.must(t, 0, "ops test --reuse -- ops topic list"), "replacing the reusable cluster")
	wantAll(t, g.must(t, 0, "ops test --stop"), "removed cluster test-")
}

func testReuse_NeedsRoute(t *testing.T) {
	_, user := newRunner(t)
	const example, reason = "ops test --reuse -- ops topic list", "starting a private cluster"
	wantAll(t, user.must(t, 0, "docker run --rm "+jobOptions+example), reason, "no route")
	wantAll(t, user.behindTCP(t).must(t, 0, example), reason, "no route")
	wantNothingLeft(t, user)
}

// A panic skips the Close after m.Run.
func testTestcluster_EndsWithProcess(t *testing.T) {
	g := newReuser(t)
	output := g.must(t, 1, `cp -R "$REPO/testenv/e2e/testdata/panics" . && cd panics
"$REPO/.ci/tools/package/testcluster.sh" "$PWD/sdk"
go mod init example
go mod edit -require weir/ops/testcluster@v0.0.0 -replace weir/ops/testcluster=./sdk
go test -vet=off .`)
	wantAll(t, output, "panic: an ordinary bug")
	_, name, _ := strings.Cut(output, "cluster=")
	name, _, _ = strings.Cut(name, "\n")
	eventuallyWithin(t, time.Minute, "the machine of "+name+" is removed", func() bool {
		s, err := testenv.Inspect(t.Context(), name, "kafka-1")
		return name != "" && err == nil && !s.Exists
	})
}
