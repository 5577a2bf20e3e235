package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/jobs/popularity/web/webtest"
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

// monitoredCluster is the project of monitoredStack.
type monitoredCluster struct{ project }

func newMonitoredCluster(t *testing.T) monitoredCluster {
	t.Helper()
	return monitoredCluster{newProject(t, monitoredStack).withContainers(t, "watched-", 3)}
}

// firing waits until `ops status` shows all the given alerts. With no arguments, it waits until no alert is
// firing.
func (w monitoredCluster) firing(t *testing.T, alerts ...string) {
	t.Helper()
	w.alerts(t, 4*time.Minute, alerts...)
}

func (p project) alerts(t *testing.T, within time.Duration, alerts ...string) {
	t.Helper()
	var last string
	defer func() {
		if t.Failed() {
			t.Log(last)
		}
	}()
	eventuallyWithin(t, within, fmt.Sprintf("alerts %v in ops status", alerts), func() bool {
		r, err := p.ops(t.Context(), "status")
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
		w.apply(t, 0, monitoredConfig)
		before := w.mainPIDs(t, kafkaUnit)
		const monitoring = "    monitoring: {machines: [watched-1, watched-2], watchdog: true, interval: 5s, alerts: {BrokerDown: 5s, ReplicasBehind: 5s, LagGrows: 5s, QuorumMemberMissing: \"off\"}}\n"
		wantAll(t, w.apply(t, 0, monitoredConfig+monitoring).stdout, " alerts, 0 firing")
		if after := w.mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
			t.Errorf("after changing monitoring: got broker PIDs %v, want %v", after, before)
		}
		wantAll(t, w.apply(t, 0, monitoredConfig+monitoring).stdout, "no changes, checked in")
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
			t.Errorf("got a page width of %s, want 320", wide)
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
