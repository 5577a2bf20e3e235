package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"
)

// withKafka returns the shared cluster's config with extra server.properties settings.
func withKafka(settings string) string {
	return strings.Replace(stackConfig, "    kafka: {config: {", "    kafka: {config: {"+settings+", ", 1)
}

// pids returns a unit's main PID on each of the three machines.
func pids(t *testing.T, unit string) [3]string {
	t.Helper()
	var all [3]string
	for i := range all {
		all[i] = mainPID(t, fmt.Sprintf("weir-%d", i+1), unit)
	}
	return all
}

func testConfigChange_RollingRestartWithoutMessageLoss(t *testing.T) {
	p := cluster(t)
	t.Cleanup(func() {
		if !t.Failed() {
			return // a passing test has already restored the config
		}
		err := p.writeFile(stackConfig)
		if err == nil {
			_, err = p.ops(context.WithoutCancel(t.Context()), "up", "--no-verify")
		}
		if err != nil {
			t.Error(err)
		}
	})
	zkPIDs := pids(t, "weir-zookeeper.service")
	l := startLoad(t, "rolled", brokers)

	before := pids(t, "weir-kafka.service")
	p.setFile(t, withKafka("num.io.threads: 12"))
	r := p.mustOps(t, 0, "up", "--no-verify")
	if after := pids(t, "weir-kafka.service"); after != before {
		t.Errorf("after changing a dynamic setting: got PIDs %v, want %v\n%s", after, before, r.all())
	}
	wantEffectiveConfig(t, "num.io.threads", "12")

	controller := controllerMachine(t)
	p.setFile(t, withKafka("num.io.threads: 12, queued.max.requests: 400"))
	r = p.mustOps(t, 0, "up", "--no-verify")
	after := pids(t, "weir-kafka.service")
	for i := range after {
		if after[i] == before[i] {
			t.Errorf("broker on weir-%d: got the same PID %s, want a restart\n%s", i+1, after[i], r.all())
		}
	}
	if last := lastStarted(t); last != controller {
		t.Errorf("last restart: got %s, want the controller on %s\n%s", last, controller, r.all())
	}
	l.finish(t)
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("got other leaders for %v, want the preferred leaders", moved)
	}
	// Dynamic broker configs survive a restart, so up has to delete them explicitly.
	p.setFile(t, stackConfig)
	p.mustOps(t, 0, "up", "--no-verify")
	wantEffectiveConfig(t, "num.io.threads", "8")
	if now := pids(t, "weir-zookeeper.service"); now != zkPIDs {
		t.Errorf("got ZooKeeper PIDs %v, want %v", now, zkPIDs)
	}
}

// wantEffectiveConfig checks the effective value of a setting on every broker.
func wantEffectiveConfig(t *testing.T, key, value string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	var all []*sarama.ConfigResource
	for id := range brokers {
		all = append(all, &sarama.ConfigResource{Type: sarama.BrokerResource, Name: fmt.Sprint(id), ConfigNames: []string{key}})
	}
	found, err := admin.DescribeConfigs(all, sarama.DescribeConfigsOptions{})
	if err != nil || len(found) != len(brokers) {
		t.Fatalf("got the settings of %d brokers and error %v, want those of all brokers", len(found), err)
	}
	for _, got := range found {
		if len(got.Configs) != 1 || got.Configs[0].Value != value {
			t.Errorf("broker %s: got %+v %s, want %s=%s", got.Name, got.Configs, got.ErrorMsg, key, value)
		}
	}
}

// controllerMachine returns the machine whose broker is the active controller.
func controllerMachine(t *testing.T) string {
	t.Helper()
	client, err := sarama.NewClient(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	controller, err := client.RefreshController()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("weir-%d", slices.Index(brokers, controller.Addr())+1)
}

// lastStarted returns the machine whose broker was started last.
func lastStarted(t *testing.T) string {
	t.Helper()
	var last, since string
	for i := range 3 {
		name := fmt.Sprintf("weir-%d", i+1)
		at := strings.TrimSpace(inside(t, name, "systemctl", "show", "--property=ExecMainStartTimestampMonotonic", "--value", "weir-kafka.service"))
		if at = fmt.Sprintf("%020s", at); at > since {
			last, since = name, at
		}
	}
	return last
}
