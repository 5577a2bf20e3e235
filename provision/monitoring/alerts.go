package monitoring

import (
	"fmt"
	"time"

	"weir/provision/certificate"
)

// Alert defines a Prometheus alerting rule.
type Alert struct {
	Name string
	// Part is HDFS or Spark for an alert about that component, and empty for Kafka alerts.
	Part string
	// When is the PromQL condition, and For is how long it must hold.
	When string
	For  time.Duration
	// Severity is Critical or Warning.
	Severity string
	// Means describes the problem, and Next is the command to run. Both are Prometheus templates.
	Means, Next string
}

// Optional components of a cluster.
const (
	HDFS  = "hdfs"
	Spark = "spark"
)

// Alert severities. Critical needs action now, and Warning needs action soon.
const (
	Critical = "critical"
	Warning  = "warning"
)

// idleThreads is the idle fraction of a broker's request handler threads. Before Kafka 4.2, a combined-mode
// broker adds its controller's fraction, so the value can reach 2 (KAFKA-19606).
const (
	bothIdle    = `kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent`
	idleThreads = `(kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidlepercent or ` + bothIdle + ` - (max_over_time(` + bothIdle + `[1d]) > bool 1.1))`
)

// usedSpace is the used fraction of each broker's disks.
const usedSpace = `(1 - sum by (instance) (weir_disk_free_bytes) / sum by (instance) (weir_disk_size_bytes))`

// expiresSoon returns the seconds left for each certificate that has reached the alert threshold. prefix selects a pair
// of metrics with the validity period.
func expiresSoon(prefix string) string {
	t, start, end := certificate.AlertThreshold(), prefix+"_start_timestamp_seconds", prefix+"_end_timestamp_seconds"
	return fmt.Sprintf("%[2]s - time() < clamp_max((%[2]s - %[1]s) / %[3]d, %[4]d * 86400)", start, end, t.Divisor, t.Max/(24*time.Hour))
}

// Alerts lists all alerts, most severe first. The ones based on weir's exporter also cover brokers that do not
// expose metrics yet. MetricsMissing fires if a series is absent.
var Alerts = []Alert{
	{
		Name: "PartitionsOffline", When: `weir_partitions_offline > 0`, For: time.Minute, Severity: Critical,
		Means: `{{ $value }} partitions have no leader and are unavailable for reads and writes.`,
		Next:  "ops status",
	},
	{
		Name: "PartitionsUnderMinIsr", When: `sum(kafka_server_replicamanager_underminisrpartitioncount) > 0`, For: time.Minute, Severity: Critical,
		Means: `{{ $value }} partitions have fewer in-sync replicas than min.insync.replicas and reject writes with acks=all.`,
		Next:  "ops status",
	},
	{
		Name: "NoController", When: `weir_controller_known == 0`, For: time.Minute, Severity: Critical,
		Means: `The cluster has no active controller. Leader elections and topic changes are blocked.`,
		Next:  "ops verify --only zookeeper,brokers",
	},
	{
		Name: "LogDirectoryOffline", When: `kafka_log_logmanager_offlinelogdirectorycount > 0`, For: 0, Severity: Critical,
		Means: `A log directory on {{ $labels.instance }} is offline. The broker is running without the replicas on that disk.`,
		Next:  "ops logs --service kafka {{ $labels.instance }}",
	},
	{
		Name: "UncleanElection", When: `sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[1h])) > 0`, For: 0, Severity: Critical,
		Means: `An out-of-sync replica was elected leader. Acknowledged records may have been lost.`,
		Next:  "ops logs --service kafka --since 1h",
	},
	{
		Name: "BrokerDown", When: `weir_broker_up == 0`, For: 2 * time.Minute, Severity: Critical,
		Means: `The broker on {{ $labels.instance }} is not responding.`,
		Next:  "ops logs --service kafka {{ $labels.instance }}",
	},
	{
		// The delay covers the interval at which a restarted node is recorded.
		Name: "RaftCertificateExpires", When: expiresSoon("weir_raft_certificate"), For: time.Minute, Severity: Critical,
		Means: `{{ $labels.unit }} on {{ $labels.instance }} must be restarted within {{ $value | humanizeDuration }}. Its Raft client still uses the certificate loaded at startup and cannot reconnect after it expires.`,
		Next:  "ops up",
	},
	{
		// The prediction requires at least three hours of history.
		Name: "DiskFills", Severity: Critical, For: 10 * time.Minute,
		When:  `weir_disk_free_bytes / weir_disk_size_bytes < 0.15 or (predict_linear(weir_disk_free_bytes[6h], 86400) < 0 and weir_disk_free_bytes offset 3h)`,
		Means: `The disk that holds {{ $labels.directory }} on {{ $labels.instance }} is nearly full or will fill up within a day. A broker shuts down when it runs out of disk space.`,
		Next:  "ops topic list",
	},
	{
		// An imbalance is not worth a rebalance while the disks are less than half full.
		Name: "UnevenDisks", Severity: Warning, For: time.Hour,
		When:  `max(` + usedSpace + `) - min(` + usedSpace + `) > 0.2 and max(` + usedSpace + `) > 0.5`,
		Means: `Disk usage differs by {{ $value | humanizePercentage }} between brokers. One broker may run out of space while others have spare capacity.`,
		Next:  "ops balance",
	},
	{
		Name: "HdfsBlocksMissing", Part: HDFS, When: `weir_hdfs_blocks_missing > 0`, For: time.Minute, Severity: Critical,
		Means: `{{ $value }} HDFS blocks have no replica on a live DataNode. The affected files cannot be read.`,
		Next:  "ops verify --only hdfs",
	},
	{
		Name: "HdfsBlocksUnderReplicated", Part: HDFS, When: `weir_hdfs_blocks_under_replicated > 0 or absent(weir_hdfs_datanodes)`, For: 15 * time.Minute, Severity: Warning,
		Means: `HDFS has been unreachable or has had under-replicated blocks for 15 minutes.`,
		Next:  "ops verify --only hdfs",
	},
	{
		Name: "SparkWorkerMissing", Part: Spark, When: `weir_spark_workers < max_over_time(weir_spark_workers[1d]) or absent(weir_spark_workers)`, For: 5 * time.Minute, Severity: Warning,
		Means: `The Spark master is unreachable or has lost workers in the last 24 hours.`,
		Next:  "ops verify --only spark",
	},
	{
		Name: "CertificateExpires", When: expiresSoon("weir_certificate"), For: 0, Severity: Warning,
		Means: `The broker certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. After that, TLS clients cannot connect. If weir did not issue it, renew it with its issuer.`,
		Next:  "ops up",
	},
	{
		Name: "RaftTrustStoreChanged", When: `weir_raft_truststore_changed > 0`, For: time.Hour, Severity: Warning,
		Means: `{{ $labels.unit }} on {{ $labels.instance }} must be restarted. Its Raft client still uses the truststore loaded at startup and rejects controller certificates from a new CA.`,
		Next:  "ops up",
	},
	{
		// This is evaluated per broker, because some replica is always lagging during a rolling restart.
		Name: "ReplicasBehind", When: `weir_replicas_behind > 0`, For: 5 * time.Minute, Severity: Warning,
		Means: `{{ $value }} replicas on {{ $labels.instance }} are not in the ISR. Their partitions are under-replicated.`,
		Next:  "ops status",
	},
	{
		Name: "QuorumMemberMissing", When: `weir_quorum_member_up == 0`, For: 5 * time.Minute, Severity: Warning,
		Means: `{{ $labels.instance }} is missing from the metadata quorum. The cluster can tolerate one fewer failure.`,
		Next:  "ops verify --only zookeeper,brokers",
	},
	{
		Name: "LagGrows", When: `weir_group_lag_seconds > 60 and delta(weir_group_lag_seconds[5m]) > 0`, For: 15 * time.Minute, Severity: Warning,
		Means: "Consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }} and its lag is growing. Its consumers are stalled or too slow. If the group is no longer used, run `ops group delete {{ $labels.group }}`.",
		Next:  "ops group describe {{ $labels.group }}",
	},
	{
		Name: "BrokerBusy", When: idleThreads + ` < 0.3`, For: 15 * time.Minute, Severity: Warning,
		Means: `The request handler threads of the broker on {{ $labels.instance }} are less than 30% idle. Requests may be queuing.`,
		Next:  "ops exec {{ $labels.instance }} -- top -b -n 1",
	},
	{
		// Each listener has its own network threads.
		Name: "NetworkBusy", When: `avg by (instance, listener) (kafka_server_socket_io_wait_ratio) < 0.3`, For: 15 * time.Minute, Severity: Warning,
		Means: `The network threads of listener {{ $labels.listener }} on {{ $labels.instance }} are less than 30% idle. Increase num.network.threads or add brokers.`,
		Next:  "ops config get broker all",
	},
	{
		Name: "GarbageCollection", When: `sum by (instance) (rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m])) > 0.1`, For: 5 * time.Minute, Severity: Warning,
		Means: `The broker on {{ $labels.instance }} spends more than 10% of its time in garbage collection. Its heap is probably too small.`,
		Next:  "ops logs --service kafka {{ $labels.instance }}",
	},
	{
		Name: "LoginsFail", When: `sum by (instance) (rate(kafka_server_socket_failed_authentication_total[5m])) > 1`, For: 5 * time.Minute, Severity: Warning,
		Means: `The broker on {{ $labels.instance }} has more than one authentication failure per second.`,
		Next:  "ops logs --service kafka {{ $labels.instance }}",
	},
	{
		Name: "MetricsMissing", When: `up == 0 unless on (instance) weir_broker_up == 0 or absent(up{job="weir"})`, For: 10 * time.Minute, Severity: Warning,
		Means: "Prometheus cannot scrape {{ $labels.job }} metrics from {{ $labels.instance }}. Most alerts depend on the weir exporter. After monitoring is enabled, a broker exposes metrics only once it has been restarted with `ops roll`.",
		Next:  "ops status",
	},
}
