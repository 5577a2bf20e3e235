package e2e

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/infra/stack"
	"weir/ops/testcluster"
	"weir/testenv"
)

// A Go test can start a cluster with a single call, and then kill and restore a broker to exercise its own
// code.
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
	eventually(t, "a record makes its topic", func() bool { return send() == nil })
	if err := c.Fault(t.Context(), stack.Kill, c.Machines[0]); err != nil {
		t.Fatal(err)
	}
	if send() == nil {
		t.Error("a record was written while the only broker was dead")
	}
	if err := c.Fault(t.Context(), stack.Heal, c.Machines[0]); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a record is written after the broker is back", func() bool { return send() == nil })
}

// wantGone checks that a cluster's directory and containers have been removed.
func wantGone(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	if _, err := os.Stat(c.Dir); err == nil {
		t.Errorf("%s is left", c.Dir)
	}
	for _, m := range c.Machines {
		if s, err := testenv.Inspect(context.WithoutCancel(t.Context()), c.Name, m); err != nil || s.Exists {
			t.Errorf("container %s is left (%v)", m, err)
		}
	}
}

// `ops test` passes the cluster to an arbitrary command through environment variables, and removes the cluster
// however the command exits. If ops itself is killed, the next `ops test` cleans up.
func testOpsTest_RunsCommandWithTemporaryCluster(t *testing.T) {
	p := newTestProject(t)
	killed := p.command(t.Context(), "test", "--", "sh", "-c", `echo "$WEIR_ROOT" >where; kill -KILL $PPID`)
	if err := killed.Run(); err == nil {
		t.Fatal("it was not killed")
	}
	left, err := os.ReadFile(filepath.Join(p.dir, "where"))
	if err != nil {
		t.Fatal(err)
	}
	const command = `grep "$KAFKA_BOOTSTRAP_SERVERS" "$KAFKA_CLIENT_PROPERTIES" && echo "$WEIR_ROOT" && "$0" topic create made --yes && "$0" topic list && exit 7`
	output := p.mustOps(t, 7, "test", "--", "sh", "-c", command, filepath.Join(p.dir, "bin", "ops")).stdout
	wantAll(t, output, "bootstrap.servers=172.30.2", "made", strings.TrimSpace(string(left)))
	if _, err := os.Stat(strings.TrimSpace(string(left))); err == nil {
		t.Errorf("%s is left", left)
	}
}
