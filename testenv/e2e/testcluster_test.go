package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/ops/testcluster"
	"weir/testenv"
)

// A Go test can start a cluster with a single call, and then kill and restore a broker to exercise its own
// code. Share groups work on that one broker, and their state gains replicas when the cluster grows.
func testTestcluster_KillAndHealBroker(t *testing.T) {
	repo, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Join(repo, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	c, err := testcluster.Start(t.Context(), testcluster.Options{Say: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		wantGone(t, c)
	})
	send := func() error {
		config := sarama.NewConfig()
		config.Producer.Return.Successes, config.Producer.RequiredAcks = true, sarama.WaitForAll
		config.Producer.Retry.Max, config.Net.DialTimeout = 0, time.Second
		p, err := sarama.NewSyncProducer(strings.Split(c.Bootstrap, ","), config)
		if err != nil {
			return err
		}
		defer p.Close()
		_, _, err = p.SendMessage(&sarama.ProducerMessage{Topic: "made-by-its-first-record", Value: sarama.StringEncoder("x")})
		return err
	}
	eventually(t, "producing a record creates its topic", func() bool { return send() == nil })
	wantShareGroupToConsume(t, c)
	if err := c.Fault(t.Context(), testcluster.Kill, c.Machines[0]); err != nil {
		t.Fatal(err)
	}
	if send() == nil {
		t.Error("got an acknowledgement while the only broker was down, want an error")
	}
	if err := c.Fault(t.Context(), testcluster.Heal, c.Machines[0]); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a record is written after the broker is back", func() bool { return send() == nil })

	project, network := guest{c.Dir, append([]string{"env"}, c.Environment()...)}, strings.TrimSuffix(c.Bootstrap, "11:9092")
	project.edit(t, "Pulumi."+c.Name+".yaml", "    kafka:\n", "      - {name: kafka-2, address: "+network+"12, container: true}\n"+
		"      - {name: kafka-3, address: "+network+"13, container: true}\n    kafka:\n")
	project.must(t, 0, "ops up --yes --no-verify")
	wantAll(t, project.must(t, 0, "ops topic describe __share_group_state"), "3 replicas", "min.insync.replicas=2")
}

// wantGone checks that a cluster's directory and containers have been removed.
func wantGone(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	if _, err := os.Stat(c.Dir); err == nil {
		t.Errorf("got the directory %s, want it removed", c.Dir)
	}
	for _, m := range c.Machines {
		if s, err := testenv.Inspect(context.WithoutCancel(t.Context()), c.Name, m); err != nil || s.Exists {
			t.Errorf("got container %s (error %v), want it removed", m, err)
		}
	}
}

func wantShareGroupToConsume(t *testing.T, c *testcluster.Cluster) {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap), kgo.ShareGroup("workers"), kgo.ConsumeTopics("made-by-its-first-record"), kgo.DefaultProduceTopic("made-by-its-first-record"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	eventually(t, "a share group receives a record", func() bool {
		client.Produce(t.Context(), kgo.StringRecord("job"), nil) // the group starts at the end of the log
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		return client.PollFetches(ctx).NumRecords() > 0
	})
}

func testOpsTest_RemovesClusterAfterKill(t *testing.T) {
	for name, target := range map[string]string{"process group": "0", "only ops": "$PPID"} {
		t.Run(name, func(t *testing.T) {
			cmd := newProject(t, "").command(t.Context(), "test", "--", "sh", "-c",
				`bin/ops topic list >/dev/null; sleep 600 >/dev/null 2>&1 & printf '%s\n' "$PULUMI_STACK" "$WEIR_ROOT" $!; kill -KILL `+target+"; wait")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			out, err := cmd.Output()
			lines := strings.Split(strings.TrimSpace(string(out)), "\n")
			if err == nil || len(lines) != 3 {
				t.Fatalf("got %q and error %v, want three lines and a kill", out, err)
			}
			c := &testcluster.Cluster{Name: lines[0], Dir: lines[1], Machines: []string{"kafka-1"}}
			eventuallyWithin(t, time.Minute, "the cluster is removed", func() bool { _, err := os.Stat(c.Dir); return err != nil })
			wantGone(t, c)
			if running, _ := os.ReadFile("/proc/" + lines[2] + "/cmdline"); len(running) > 0 {
				t.Errorf("got the running process %q, want none", running)
			}
		})
	}
}

// The inner run loses its keeper too, so it leaves a cluster in a later slot than the one that the next run takes.
func testOpsTest_RunsInParallel(t *testing.T) {
	p := newProject(t, "")
	command(t, "docker", "network", "create", "--subnet", "172.30.200.0/24", stackName+"-unrelated")
	defer command(t, "docker", "network", "rm", stackName+"-unrelated")
	const script = `grep "$KAFKA_BOOTSTRAP_SERVERS" "$KAFKA_CLIENT_PROPERTIES" && bin/ops topic create outer --yes &&
bin/ops test -- sh -c 'bin/ops topic create outer --yes && echo "inner=$PULUMI_STACK" && kill -KILL $(pgrep -P $PPID -x ops)'; exit 7`
	output := p.mustOps(t, 7, "test", "--", "sh", "-c", script).stdout
	wantAll(t, output, "bootstrap.servers=172.22.200.11:9092", "inner=test-2")
	_, inner, _ := strings.Cut(strings.TrimSpace(output), "inner=")

	// That setting simulates a broker which has not restarted since an earlier version installed it.
	r := p.mustOps(t, 0, "test", "--config", "share.coordinator.state.topic.replication.factor=3", "--", "bin/ops", "doctor", "--slow", busyHost)
	wantAll(t, r.all(), "removed cluster "+inner, "share groups do not work")
	wantGone(t, &testcluster.Cluster{Name: inner, Machines: []string{"kafka-1"}})
}
