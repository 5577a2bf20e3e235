//go:build soak

package e2e

import (
	"strings"
	"testing"
	"time"
)

// Whichever process fails, the job resumes from its checkpoint and counts each message exactly once.
func TestSparkCountsExactlyOnceUnderFaults_Soak(t *testing.T) {
	s := newSpark(t)
	s.begin(t)
	s.send(t, 500)
	s.awaitTotals(t)
	wantAll(t, s.mustOps(t, 0, "roll", "--spark", "--stack", sparkStack, "--yes").stdout, "4 servers restarted")
	s.wantRecovery(t, "the master and the workers are restarted")
	s.killExecutors(t)
	s.wantRecovery(t, "all executors are killed")
	for _, fault := range []struct {
		name    string
		machine int
		script  string
	}{
		{"the driver is killed", 3, "systemctl kill --signal=KILL weir-job-popular.service"},
		{"a worker is killed", 2, "systemctl kill --signal=KILL weir-spark-worker.service"},
		{"the master is killed", 1, "systemctl kill --signal=KILL weir-spark-master.service"},
		{"the master is down for a minute", 1, "systemctl stop weir-spark-master.service; systemd-run --on-active=60 systemctl start weir-spark-master.service"},
		{"the NameNode is killed", 1, "systemctl kill --signal=KILL weir-hdfs-namenode.service"},
		{"the NameNode restarts", 1, "systemctl restart weir-hdfs-namenode.service"},
		{"a DataNode is lost", 2, "systemctl stop weir-hdfs-datanode.service"},
	} {
		on(t, s.machine(fault.machine), fault.script)
		s.wantRecovery(t, fault.name)
	}
	s.mustOps(t, 0, "up", "--stack", sparkStack, "--yes") // restarts the stopped DataNode
}

// wantRecovery sends messages after a fault and waits until all of them are counted.
func (s *spark) wantRecovery(t *testing.T, fault string) {
	t.Helper()
	started := time.Now()
	s.send(t, 500)
	s.awaitTotals(t)
	t.Logf("%s: counted after %s", fault, time.Since(started).Round(time.Second))
}

func (s *spark) killExecutors(t *testing.T) {
	t.Helper()
	killed := ""
	for number := range 3 {
		killed += on(t, s.machine(number+1), "pkill -KILL -f [C]oarseGrainedExecutorBackend && echo killed || true")
	}
	if killed == "" {
		t.Error("got no machine with an executor, want one")
	}
}

// This test is slow because HDFS takes 10.5 minutes to declare an unresponsive DataNode dead.
func TestAlerts_FireOnSparkAndHDFSFaults_Soak(t *testing.T) {
	s := newSpark(t)
	if err := s.write(sparkStack, sparkConfig+fastAlerts("hdfs", "spark")); err != nil {
		t.Fatal(err)
	}
	s.mustOps(t, 0, "up", "--stack", sparkStack, "--yes", "--no-verify")
	const hdfs = "HADOOP_USER_NAME=spark /opt/weir/hdfs/current/bin/hdfs dfs "
	on(t, s.machine(2), hdfs+"-put /etc/services /spark/three && "+hdfs+"-D dfs.replication=1 -put /etc/services /spark/one")
	on(t, s.machine(2), "systemctl stop weir-hdfs-datanode.service weir-spark-worker.service")
	s.alerts(t, 5*time.Minute, "SparkWorkerMissing")
	s.alerts(t, 15*time.Minute, "HdfsBlocksMissing", "HdfsBlocksUnderReplicated")
	on(t, s.machine(2), "systemctl start weir-hdfs-datanode.service weir-spark-worker.service")
	s.alerts(t, 5*time.Minute)
}

// The driver and executors authenticate to Kafka without leaking the job's private key into their files or
// logs.
func TestSparkCountsOnSecuredCluster_Soak(t *testing.T) {
	s := newSpark(t)
	if err := s.write(sparkStack, strings.Replace(sparkConfig, "version: 4.4.0, ", "version: 4.4.0, tls: {}, security: {}, ", 1)); err != nil {
		t.Fatal(err)
	}
	s.mustOps(t, 0, "up", "--stack", sparkStack, "--yes", "--no-verify")
	own, config := s.ca(t), loadConfig()
	issued, err := own.Issue("172.30.97.11", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, own, issued)
	s.connect(t, "172.30.97.11:9091", config)
	s.send(t, 1000)
	s.awaitTotals(t)
	s.verify(t, "spark,jobs,access")

	key := on(t, s.machine(3), `sed -n 's/^ssl.keystore.key=[^n]*n\(.\{40\}\).*/\1/p' /etc/weir/job-popular/kafka.properties`)
	if key = strings.TrimSpace(key); len(key) != 40 {
		t.Fatalf("got %q, want a key of 40 characters", key)
	}
	for number := range 3 {
		on(t, s.machine(number+1), "! grep -rqF -D skip '"+key+"' /var /opt /tmp /root && ! journalctl --no-pager | grep -qF '"+key+"'")
	}
}
