//go:build soak

package e2e

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/monitoring"
)

// fastAlerts returns a monitoring section in which alerts fire after only 5s.
func fastAlerts(parts ...string) string {
	var all []string
	for _, a := range monitoring.Alerts {
		if slices.Contains(append(parts, ""), a.Component) {
			all = append(all, a.Name+": 5s")
		}
	}
	return "    monitoring: {interval: 5s, alerts: {" + strings.Join(all, ", ") + "}}\n"
}

// TestAlerts_FireOnClusterFaults_Soak injects a series of faults into a cluster and checks that the matching alerts
// fire. The remaining alerts have separate tests.
func TestAlerts_FireOnClusterFaults_Soak(t *testing.T) {
	w := newMonitoredCluster(t)
	w.apply(t, 0, monitoredConfig+fastAlerts())
	for _, topic := range [][]string{
		{"single", "--partitions", "9", "--replication-factor", "1"},
		{"strict", "--config", "min.insync.replicas=3"},
		{"unclean", "--partitions", "9", "--replication-factor", "2", "--config", "unclean.leader.election.enable=true", "--config", "min.insync.replicas=1"},
	} {
		w.mustOps(t, 0, append([]string{"topic", "create", "--yes", "--stack", monitoredStack}, topic...)...)
	}
	const stop, start = "systemctl stop weir-kafka.service", "systemctl start weir-kafka.service"

	on(t, w.machines[1], "systemctl stop weir-job-popularity.service weir-node-exporter.service")
	on(t, w.machines[2], stop)
	w.firing(t, "PartitionsOffline", "PartitionsUnderMinIsr", "BrokerDown", "ReplicasBehind", "QuorumMemberMissing", "MetricsMissing", "LagGrows")
	on(t, w.machines[1], "systemctl start weir-job-popularity.service weir-node-exporter.service")

	// The third broker misses these records, and later wins an unclean election for the partitions that it
	// shares with the second.
	on(t, w.machines[0], "seq 1 1000 | /opt/weir/kafka/current/bin/kafka-console-producer.sh --bootstrap-server 172.30.137.11:9092 --topic unclean")
	on(t, w.machines[1], stop)
	w.firing(t, "NoController")
	on(t, w.machines[2], start)
	w.firing(t, "UncleanElection")
	on(t, w.machines[1], start)

	const data = "/var/lib/weir/kafka"
	on(t, w.machines[2], stop+"\nmount --bind "+data+" /mnt\nmount --make-private /mnt\nmount -t tmpfs -o size=400m,mode=0750,uid=$(id -u weir-kafka),gid=$(id -g weir-kafka) small "+data+"\n"+
		"cp -a --sparse=always /mnt/. "+data+"/\n"+start+"\nhead -c $(($(df --output=avail -B1 "+data+" | tail -n 1) - 40000000)) /dev/zero >"+data+"/filler")
	w.firing(t, "DiskFills")
}

// TestAlerts_FireOnOverloadedSecuredCluster_Soak subjects a secured cluster to overload, wrong passwords, a
// certificate that is about to expire, and a log directory that is no longer writable.
func TestAlerts_FireOnOverloadedSecuredCluster_Soak(t *testing.T) {
	c := newSecuredCluster(t)
	config := strings.NewReplacer(
		"SECURITYconfig: {", "security: {}, dataDirs: [/var/lib/weir/kafka, /var/lib/weir/kafka-2], config: {num.io.threads: 1, num.network.threads: 1, ",
		"-XX:+UseSerialGC", "-XX:+UseSerialGC -XX:NewSize=1m -XX:MaxNewSize=1m",
	).Replace(securedConfig)
	if err := c.write(securedStack, config+fastAlerts()); err != nil {
		t.Fatal(err)
	}
	c.up(t, "--no-verify")
	const alertTimeout = 10 * time.Minute

	const day = 24 * time.Hour
	old, err := c.ca(t).Issue("172.30.130.13", time.Now().Add(-(5*365-20)*day))
	if err != nil {
		t.Fatal(err)
	}
	on(t, c.machines[2], "cat >$(ls /etc/weir/kafka/broker-*.pem) <<'END'\n"+old.Key+old.Certificate+"END\nsystemctl restart weir-kafka.service")
	c.alerts(t, alertTimeout, "CertificateExpires")
	on(t, c.machines[1], "chown -R root /var/lib/weir/kafka-2 && chmod -R 500 /var/lib/weir/kafka-2")
	c.alerts(t, alertTimeout, "LogDirectoryOffline")

	c.mustOps(t, 0, "topic", "create", "--yes", "--stack", securedStack, "packed", "--partitions", "3", "--config", "compression.type=gzip", "--config", "compression.gzip.level=9", "--config", "retention.bytes=100000000", "--config", "segment.bytes=20000000")
	on(t, c.machines[0], "for i in 1 2; do systemd-run --unit=much-$i -E KAFKA_HEAP_OPTS=-Xmx256m /opt/weir/kafka/current/bin/kafka-producer-perf-test.sh --topic packed --num-records 1000000000 --record-size 10000 --throughput -1"+
		" --command-property acks=1 batch.size=500000 linger.ms=50 --bootstrap-server 172.30.130.11:9094 --command-config /etc/weir/kafka/login.properties; done")
	stop := c.hammer(t)
	c.alerts(t, alertTimeout, "BrokerBusy", "NetworkBusy", "GarbageCollection", "LoginsFail")
	stop()
}

// hammer saturates a broker's single network thread with requests and repeatedly authenticates with a wrong
// password.
func (c securedCluster) hammer(t *testing.T) (stop func()) {
	t.Helper()
	own := c.ca(t)
	issued, err := own.Issue("172.30.130.11", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, own, issued)
	access := adminapi.Access{Client: "a test", Version: sarama.V3_9_0_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	wrong := adminapi.Login{User: "shop", Password: "guessed", Mechanism: sarama.SASLTypeSCRAMSHA512, Authority: own.Certificate}

	ended := make(chan struct{})
	var all sync.WaitGroup
	each := func(work func() error) {
		all.Go(func() {
			for {
				select {
				case <-ended:
					return
				default:
					if err := work(); err != nil {
						time.Sleep(100 * time.Millisecond)
					}
				}
			}
		})
	}
	for range 16 {
		b := sarama.NewBroker(c.at(9091)[0])
		each(func() error {
			if _, err := b.ApiVersions(&sarama.ApiVersionsRequest{}); err != nil {
				_ = b.Close()
				return fmt.Errorf("%w: %w", err, b.Open(config))
			}
			return nil
		})
	}
	each(func() error { return access.LogIn(t.Context(), c.at(9096)[0], wrong) })
	var once sync.Once
	stop = func() { once.Do(func() { close(ended); all.Wait() }) }
	t.Cleanup(stop)
	return stop
}
