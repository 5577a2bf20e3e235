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
		Means: `{{ $value }} partitions have no leader: nobody can read or write them.`,
		Next:  `ops status`,
	},
	{
		Name: "PartitionsUnderMinIsr", When: `sum(kafka_server_replicamanager_underminisrpartitioncount) > 0`, For: time.Minute, Severity: Critical,
		Means: `{{ $value }} partitions have fewer replicas in sync than min.insync.replicas: producers with acks=all cannot write to them.`,
		Next:  `ops status`,
	},
	{
		Name: "NoController", When: `weir_controller_known == 0`, For: time.Minute, Severity: Critical,
		Means: `The cluster has no controller: no partition gets a new leader, and no topic changes.`,
		Next:  `ops verify --only zookeeper,brokers`,
	},
	{
		Name: "LogDirectoryOffline", When: `kafka_log_logmanager_offlinelogdirectorycount > 0`, For: 0, Severity: Critical,
		Means: `A disk of {{ $labels.instance }} failed: its broker goes on without the replicas there.`,
		Next:  `ops logs --service kafka {{ $labels.instance }}`,
	},
	{
		Name: "UncleanElection", When: `sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[1h])) > 0`, For: 0, Severity: Critical,
		Means: `A replica that was not in sync became a leader: acknowledged records are lost.`,
		Next:  `ops logs --service kafka --since 1h`,
	},
	{
		Name: "BrokerDown", When: `weir_broker_up == 0`, For: 2 * time.Minute, Severity: Critical,
		Means: `The broker on {{ $labels.instance }} does not answer.`,
		Next:  `ops logs --service kafka {{ $labels.instance }}`,
	},
	{
		// The delay covers the interval at which a restarted node is recorded.
		Name: "RaftCertificateExpires", When: expiresSoon("weir_raft_certificate"), For: time.Minute, Severity: Critical,
		Means: `{{ $labels.unit }} on {{ $labels.instance }} must restart within {{ $value | humanizeDuration }}: its Raft client keeps the certificate that it started with, and cannot reconnect once that expires.`,
		Next:  `ops up`,
	},
	{
		// The prediction requires at least three hours of history.
		Name: "DiskFills", Severity: Critical, For: 10 * time.Minute,
		When:  `weir_disk_free_bytes / weir_disk_size_bytes < 0.15 or (predict_linear(weir_disk_free_bytes[6h], 86400) < 0 and weir_disk_free_bytes offset 3h)`,
		Means: `The disk with {{ $labels.directory }} on {{ $labels.instance }} is nearly full, or will be within a day: a broker without room stops.`,
		Next:  `ops topic list`,
	},
	{
		// An imbalance is not worth a rebalance while the disks are less than half full.
		Name: "UnevenDisks", Severity: Warning, For: time.Hour,
		When:  `max(` + usedSpace + `) - min(` + usedSpace + `) > 0.2 and max(` + usedSpace + `) > 0.5`,
		Means: `The disks of one broker are {{ $value | humanizePercentage }} fuller than those of another: one fills up while others have room.`,
		Next:  `ops balance`,
	},
	{
		Name: "HdfsBlocksMissing", Part: HDFS, When: `weir_hdfs_blocks_missing > 0`, For: time.Minute, Severity: Critical,
		Means: `{{ $value }} blocks of HDFS have no copy on a live DataNode: their files cannot be read.`,
		Next:  `ops verify --only hdfs`,
	},
	{
		Name: "HdfsBlocksUnderReplicated", Part: HDFS, When: `weir_hdfs_blocks_under_replicated > 0 or absent(weir_hdfs_datanodes)`, For: 15 * time.Minute, Severity: Warning,
		Means: `HDFS does not answer, or has had blocks with too few copies for 15 minutes.`,
		Next:  `ops verify --only hdfs`,
	},
	{
		Name: "SparkWorkerMissing", Part: Spark, When: `weir_spark_workers < max_over_time(weir_spark_workers[1d]) or absent(weir_spark_workers)`, For: 5 * time.Minute, Severity: Warning,
		Means: `Spark's master does not answer, or does not hear of all workers that it had within a day.`,
		Next:  `ops verify --only spark`,
	},
	{
		Name: "CertificateExpires", When: expiresSoon("weir_certificate"), For: 0, Severity: Warning,
		Means: `The certificate of the broker on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}: TLS clients reject it then.`,
		Next:  `ops up, or renew it where it comes from`,
	},
	{
		Name: "RaftTrustStoreChanged", When: `weir_raft_truststore_changed > 0`, For: time.Hour, Severity: Warning,
		Means: `{{ $labels.unit }} on {{ $labels.instance }} must restart: its Raft client keeps the trust store that it started with, and rejects controllers with certificates of a new CA.`,
		Next:  `ops up`,
	},
	{
		// This is evaluated per broker, because some replica is always lagging during a rolling restart.
		Name: "ReplicasBehind", When: `weir_replicas_behind > 0`, For: 5 * time.Minute, Severity: Warning,
		Means: `{{ $value }} replicas on {{ $labels.instance }} are not in sync: these partitions have fewer copies than declared.`,
		Next:  `ops status`,
	},
	{
		Name: "QuorumMemberMissing", When: `weir_quorum_member_up == 0`, For: 5 * time.Minute, Severity: Warning,
		Means: `{{ $labels.instance }} is missing among those that keep the cluster's metadata: the cluster survives one failure less.`,
		Next:  `ops verify --only zookeeper,brokers`,
	},
	{
		Name: "LagGrows", When: `weir_group_lag_seconds > 60 and delta(weir_group_lag_seconds[5m]) > 0`, For: 15 * time.Minute, Severity: Warning,
		Means: `Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}, and falls further behind: it stands still, or is too slow. If nobody uses it any more: ops group delete {{ $labels.group }}`,
		Next:  `ops group describe {{ $labels.group }}`,
	},
	{
		Name: "BrokerBusy", When: idleThreads + ` < 0.3`, For: 15 * time.Minute, Severity: Warning,
		Means: `The broker on {{ $labels.instance }} has few threads left for requests: they begin to wait.`,
		Next:  `ops exec {{ $labels.instance }} -- top -b -n 1`,
	},
	{
		// Each listener has its own network threads.
		Name: "NetworkBusy", When: `avg by (instance, listener) (kafka_server_socket_io_wait_ratio) < 0.3`, For: 15 * time.Minute, Severity: Warning,
		Means: `The network threads of listener {{ $labels.listener }} on {{ $labels.instance }} are busy: raise num.network.threads, or add brokers.`,
		Next:  `ops config get broker all`,
	},
	{
		Name: "GarbageCollection", When: `sum by (instance) (rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m])) > 0.1`, For: 5 * time.Minute, Severity: Warning,
		Means: `The broker on {{ $labels.instance }} spends more than a tenth of its time on garbage collection: its heap is too small.`,
		Next:  `ops logs --service kafka {{ $labels.instance }}`,
	},
	{
		Name: "LoginsFail", When: `sum by (instance) (rate(kafka_server_socket_failed_authentication_total[5m])) > 1`, For: 5 * time.Minute, Severity: Warning,
		Means: `More than one client a second fails to log in to the broker on {{ $labels.instance }}.`,
		Next:  `ops logs --service kafka {{ $labels.instance }}`,
	},
	{
		Name: "MetricsMissing", When: `up == 0 unless on (instance) weir_broker_up == 0 or absent(up{job="weir"})`, For: 10 * time.Minute, Severity: Warning,
		Means: `Prometheus gets no metrics of {{ $labels.job }} from {{ $labels.instance }}. Most alerts need those of weir. A broker shows its own after the first restart with monitoring (ops roll).`,
		Next:  `ops status`,
	},
}
