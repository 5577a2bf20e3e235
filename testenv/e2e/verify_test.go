package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// breakage is a fault to inject, with the findings that verify must report for it.
type breakage struct {
	name string
	// breaks injects the fault and registers a cleanup that repairs it.
	breaks func(t *testing.T, p project)
	// only lists the checks to run. If it is empty, all checks run, which also shows that the fault neither
	// hangs any check nor masks any finding.
	only  []string
	wants []want
	// quick faults are part of every test run. The rest need a restart or overlap with another test, and run
	// only in the soak tests.
	quick bool
	// then, if set, makes further assertions after verify has reported the fault and before it is repaired.
	then func(t *testing.T, p project)
}

// want is an expected finding.
type want struct {
	check, machine, found string
	// others allows the check to report other machines as well.
	others bool
}

// verifyBound is the documented time limit of verify, which holds regardless of the fault.
const verifyBound = 30 * time.Second

// recoveryTimeout bounds the wait for a repaired cluster to become healthy. It must exceed the 6s broker
// session timeout plus a broker's startup time on a busy host.
const recoveryTimeout = "2m"

func testVerify_ReportsFaults(t *testing.T) {
	runBreakages(t, func(b breakage) bool { return b.quick })
}

// runBreakages injects each chosen fault in turn, and checks that the cluster is healthy again afterwards.
func runBreakages(t *testing.T, chosen func(breakage) bool) {
	for _, b := range breakages() {
		if !chosen(b) {
			continue
		}
		t.Run(b.name, func(t *testing.T) {
			p := cluster(t)
			t.Cleanup(func() { p.wantHealthy(t, b.only) })
			b.breaks(t, p)
			b.wantReported(t, p)
			if b.then != nil {
				b.then(t, p)
			}
		})
	}
}

// wantHealthy waits until the given checks pass. When used as a cleanup, it must be registered before the
// cleanups that repair the cluster, so that it runs after them.
func (p project) wantHealthy(t *testing.T, only []string) {
	t.Helper()
	args := []string{"verify", "--exit-when-healthy", "--interval", "1s", "--timeout", recoveryTimeout}
	if len(only) > 0 {
		args = append(args, "--only", strings.Join(only, ","))
	} else {
		eventually(t, "every broker is back and in sync", func() bool { return inSync(brokers) == nil })
		elect(t, brokers)
	}
	r, err := p.ops(cleanupContext(t), args...)
	if err != nil || r.code != 0 {
		t.Errorf("ops verify, %s after the repair: got error %v and exit code %d, want 0\n%s", recoveryTimeout, err, r.code, r.all())
	}
}

// wantReported runs verify until the relevant checks report exactly the expected findings. It has to retry
// because brokers take a while to detect each other's failures.
func (b breakage) wantReported(t *testing.T, p project) {
	t.Helper()
	args := []string{"verify", "-o", "json"}
	if len(b.only) > 0 {
		args = append(args, "--only", strings.Join(b.only, ","))
	}
	var output string
	var wrong []string
	defer func() {
		if t.Failed() {
			t.Logf("%s; verify said last:\n%s", strings.Join(wrong, "; "), output)
		}
	}()
	eventually(t, "ops verify reports the fault", func() bool {
		began := time.Now()
		r, err := p.ops(t.Context(), args...)
		if took := time.Since(began); took > verifyBound {
			t.Errorf("ops verify: got a duration of %s, want at most %s", took, verifyBound)
		}
		if err != nil || r.code != 10 && r.code != 0 {
			t.Fatalf("ops verify: got error %v and exit code %d, want 0 or 10\n%s", err, r.code, r.all())
		}
		output = r.stdout
		var got report
		if err := json.Unmarshal([]byte(r.stdout), &got); err != nil {
			t.Fatalf("verify -o json: %v\n%s", err, r.stdout)
		}
		wrong = nil
		for _, w := range b.wants {
			wrong = append(wrong, got.mismatches(w)...)
		}
		return len(wrong) == 0 && r.code == 10
	})
}

// mismatches returns the differences between a report and an expected finding.
func (r report) mismatches(w want) (wrong []string) {
	found := false
	for _, c := range r.Checks {
		if c.Name != w.check {
			continue
		}
		for _, f := range c.Findings {
			if f.Found == "" || f.Expected == "" || f.Next == "" {
				wrong = append(wrong, fmt.Sprintf("%s: %+v does not say what was found, what was expected and what to type next", c.Name, f))
			}
			switch {
			case f.Machine == w.machine && strings.Contains(f.Found, w.found):
				found = true
			case f.Machine != w.machine && !w.others:
				wrong = append(wrong, fmt.Sprintf("%s names %s, want %s alone: %s", c.Name, f.Machine, w.machine, f.Found))
			}
		}
	}
	if !found {
		wrong = append(wrong, fmt.Sprintf("%s does not say of %s: %s", w.check, w.machine, w.found))
	}
	return wrong
}

// verify must pass on a healthy cluster every time, and within its time limit.
func testVerify_PassesOnHealthyCluster(t *testing.T) {
	p := cluster(t)
	p.staysHealthy(t, 3)
}

func (p project) staysHealthy(t *testing.T, runs int) {
	t.Helper()
	p.wantHealthy(t, nil)
	old := fmt.Sprintf("weir-verify-%d-cut-off-0", time.Now().Add(-time.Hour).Unix())
	commitOffset(t, old)
	began := time.Now().Unix()
	for i := range runs {
		began := time.Now()
		r := p.mustOps(t, 0, "verify", "-o", "wide", "--slow", busyHost)
		t.Logf("run %d of %d: healthy in %s", i+1, runs, time.Since(began).Round(time.Millisecond))
		if i == 0 {
			// Each run must clean up everything except its topic.
			wantAll(t, r.stdout, "3 coordinators", "6 followers match their leaders", "9 connections between machines succeeded", "partitions recounted in full")
		}
	}
	groups := inside(t, "weir-1", tools+"kafka-consumer-groups.sh", "--bootstrap-server", brokers[0], "--list")
	wantNone(t, groups, old)
	for _, run := range regexp.MustCompile(`weir-verify-(\d+)-`).FindAllStringSubmatch(groups, -1) {
		// Ignore groups from earlier tests, which may have paused a broker during a commit. verify keeps such
		// groups for ten minutes.
		if at, err := strconv.ParseInt(run[1], 10, 64); err != nil || at >= began {
			t.Errorf("got a consumer group of the run that started at %s, want it deleted:\n%s", run[1], groups)
		}
	}
}

// commitOffset creates an empty consumer group by committing an offset.
func commitOffset(t *testing.T, group string) {
	t.Helper()
	client, err := sarama.NewClient(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	b, err := client.Coordinator(group)
	if err != nil {
		t.Fatal(err)
	}
	request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: group, ConsumerGroupGeneration: sarama.GroupGenerationUndefined, RetentionTime: -1}
	request.AddBlock("user-behavior-topic", 0, 1, sarama.ReceiveTime, "")
	resp, err := b.CommitOffset(request)
	if err != nil {
		t.Fatal(err)
	}
	if code := resp.Errors["user-behavior-topic"][0]; code != sarama.ErrNoError {
		t.Fatal(code)
	}
}

func testVerify_ExitWhenHealthyAndWatch(t *testing.T) {
	p := cluster(t)
	verify := []string{"verify", "--only", "machines", "--interval", "1s"}
	undo(t, machine("weir-3"), "systemctl enable "+kafkaUnit)
	on(t, machine("weir-3"), "systemctl disable "+kafkaUnit)
	r := p.mustOps(t, 10, append(verify, "--exit-when-healthy", "--timeout", "8s")...)
	wantAll(t, r.stdout, "weir-3: weir-kafka.service is disabled")
	wantAll(t, r.stderr, "not healthy yet: machines")

	repaired := make(chan error, 1)
	go func() {
		_, err := machine("weir-3").Exec(t.Context(), "systemctl", "enable", kafkaUnit)
		repaired <- err
	}()
	wantAll(t, p.mustOps(t, 0, append(verify, "--exit-when-healthy", "--timeout", "1m")...).stdout, "is healthy: 1 ok")
	if err := <-repaired; err != nil {
		t.Fatal(err)
	}

	// --watch runs until it is interrupted, and the last report determines the exit code.
	watching := p.command(t.Context(), append(verify, "--watch")...)
	out, err := watching.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := watching.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for reports := 0; reports < 2 && lines.Scan(); {
		if strings.Contains(lines.Text(), "is healthy") {
			reports++
		}
	}
	if err := watching.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, out); err != nil {
		t.Error(err)
	}
	if err := watching.Wait(); err != nil {
		t.Errorf("interrupted after two healthy reports: %v", err)
	}
}
