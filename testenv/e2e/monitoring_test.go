package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/popularity/web/webtest"
	"weir/testenv"
)

// monitoredStack is the stack of a cluster to which monitoring is added while it is running.
var monitoredStack = stackName + "-watched"

const monitoredConfig = `config:
  weir:cluster:
    machines:
      - {name: watched-1, address: 172.30.137.11, container: true}
      - {name: watched-2, address: 172.30.137.12, container: true}
      - {name: watched-3, address: 172.30.137.13, container: true}
    containers: {subnet: 172.30.137.0/24}
    kafka: {mode: kraft, version: 4.4.0, config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}, heap: 384m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"}
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: producer, kind: producer, machine: watched-1, topic: user-behavior-topic}
      - {name: popularity, kind: popularity, machine: watched-2, topic: user-behavior-topic}
`

// monitoredCluster is the project and machines of monitoredStack.
type monitoredCluster struct {
	project
	machines []testenv.Machine
}

func newMonitoredCluster(t *testing.T) monitoredCluster {
	t.Helper()
	w := monitoredCluster{project: newTestProject(t)}
	for i := range 3 {
		w.machines = append(w.machines, testenv.Machine{Stack: monitoredStack, Name: fmt.Sprintf("watched-%d", i+1)})
	}
	if _, err := testenv.Sweep(t.Context(), monitoredStack); err != nil { // clean up after a killed run
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), monitoredStack); err != nil {
			t.Error(err)
		}
	})
	return w
}

// up runs `ops up` with the given monitoring section, which may be empty.
func (w monitoredCluster) up(t *testing.T, monitoring string) string {
	t.Helper()
	if err := w.write(monitoredStack, monitoredConfig+monitoring); err != nil {
		t.Fatal(err)
	}
	return w.mustOps(t, 0, "up", "--stack", monitoredStack, "--yes", "--no-verify").stdout
}

func (w monitoredCluster) processes(t *testing.T) (all []string) {
	t.Helper()
	for _, m := range w.machines {
		all = append(all, strings.TrimSpace(on(t, m, "systemctl show --property=MainPID --value weir-kafka.service")))
	}
	return all
}

// firing waits until `ops status` shows all the given alerts. With no arguments, it waits until no alert is
// firing.
func (w monitoredCluster) firing(t *testing.T, alerts ...string) {
	t.Helper()
	w.alerts(t, monitoredStack, 4*time.Minute, alerts...)
}

func (p project) alerts(t *testing.T, stack string, within time.Duration, alerts ...string) {
	t.Helper()
	var last string
	defer func() {
		if t.Failed() {
			t.Log(last)
		}
	}()
	eventuallyWithin(t, within, fmt.Sprintf("alerts %v in ops status", alerts), func() bool {
		r, err := p.ops(t.Context(), "status", "--stack", stack)
		if last = r.all(); err != nil {
			t.Fatal(err)
		}
		return !slices.ContainsFunc(alerts, func(name string) bool { return !strings.Contains(r.stdout, "\n"+name+" ") }) &&
			(len(alerts) > 0 || strings.Contains(r.stdout, ", 0 firing"))
	})
}

// Monitoring is added to a running cluster without a restart. Alerts fire when a fault occurs and resolve once
// it is fixed.
func testMonitoring_AlertsFireAndResolve(t *testing.T) {
	w := newMonitoredCluster(t)
	step(t, "add monitoring", func(t *testing.T) {
		w.up(t, "")
		before := w.processes(t)
		const monitoring = "    monitoring: {machines: [watched-1, watched-2], watchdog: true, interval: 5s, alerts: {BrokerDown: 5s, ReplicasBehind: 5s, LagGrows: 5s, QuorumMemberMissing: \"off\"}}\n"
		wantAll(t, w.up(t, monitoring), " alerts, 0 firing")
		if after := w.processes(t); !slices.Equal(after, before) {
			t.Errorf("monitoring has restarted brokers: processes %v, were %v", after, before)
		}
		wantAll(t, w.up(t, monitoring), "no changes, checked in")
	})

	step(t, "alerts fire", func(t *testing.T) {
		on(t, w.machines[1], "systemctl stop weir-job-popularity.service") // stop the consumer so that its lag grows
		wantNone(t, on(t, w.machines[0], curl("172.30.137.13:9391")), "kafka_server")
		on(t, w.machines[2], "systemctl restart weir-kafka.service")
		eventually(t, "metrics of a broker that was restarted", func() bool {
			return strings.Contains(on(t, w.machines[0], curl("172.30.137.13:9391")), "\nkafka_server_brokertopicmetrics_bytesin_total ")
		})
		on(t, w.machines[2], "systemctl stop weir-kafka.service")
		w.firing(t, "BrokerDown", "ReplicasBehind", "LagGrows")
	})

	step(t, "dashboard", func(t *testing.T) {
		b := webtest.Open(t, 320, "172.30.137.11")
		b.Navigate("http://172.30.137.11:9090/consoles/weir.html")
		b.Await(settleTimeout, "document.querySelector('#alerts').textContent.includes('BrokerDown') && document.body.dataset.state === 'live'")
		wantNone(t, b.Value("document.querySelector('#alerts').textContent"), "Watchdog", "unreachable")
		if wide := b.Value("document.documentElement.scrollWidth"); wide != "320" {
			t.Errorf("the page is %s wide in a window of 320", wide)
		}
		b.CheckAccessibility()
	})

	step(t, "alerts resolve", func(t *testing.T) {
		on(t, w.machines[2], "systemctl start weir-kafka.service")
		on(t, w.machines[1], "systemctl start weir-job-popularity.service")
		w.firing(t)
	})
}

// curl returns a shell command that fetches /metrics from address. It uses bash because the machines do not
// have curl.
func curl(address string) string {
	host, port, _ := strings.Cut(address, ":")
	return "bash -c 'exec 3<>/dev/tcp/" + host + "/" + port + " && printf \"GET /metrics HTTP/1.0\\r\\n\\r\\n\" >&3 && cat <&3' 2>&1 || true"
}
