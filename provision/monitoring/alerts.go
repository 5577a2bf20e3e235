package monitoring

import (
	"slices"
	"time"

	"weir/provision/component"
	"weir/provision/connect"
	"weir/provision/hdfs"
	"weir/provision/job/backup"
	"weir/provision/spark"
)

// Alert defines a Prometheus alerting rule.
type Alert = component.Alert

// ClientCertificates is the entry of [Spec.Parts] for a cluster that has mTLS users.
const ClientCertificates = "client-certificates"

// The values of Alert.Component for the alerts that depend on [Spec.SecondHome] and on [Spec.Watchdog].
const (
	pairPart     = "pair"
	watchdogPart = "watchdog"
)

// noSeverity is the severity of an alert that reports no problem. The console page has the same value.
const noSeverity = "none"

// idleThreads is the idle fraction of a broker's request handler threads. Before Kafka 4.2, a combined-mode
// broker adds its controller's fraction, so the value can reach 2 (KAFKA-19606).
const (
	bothIdle    = `kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent`
	idleThreads = `(kafka_server_kafkarequesthandlerpool_brokerrequesthandleravgidlepercent or ` + bothIdle + ` - (max_over_time(` + bothIdle + `[1d]) > bool 1.1))`
)

// recentUncleanElections counts the unclean elections of the last hour, or only of the last five minutes while that hour
// includes a quorum recovery. Kafka counts a recovery's elections as unclean even if the new leader has every record. Both
// limits allow three or more minutes for the scrape.
const (
	uncleanElections       = `kafka_controller_controllerstats_uncleanleaderelections_total`
	unlessRecoveredWithin  = ` unless on (cluster) time() - weir_quorum_recovery_timestamp_seconds < `
	recentUncleanElections = `(increase(` + uncleanElections + `[1h])` + unlessRecoveredWithin + `3900) or (increase(` + uncleanElections + `[5m])` + unlessRecoveredWithin + `480)`
)

// usedSpace is the used fraction of each broker's disks.
const usedSpace = `(1 - sum by (instance) (weir_disk_free_bytes) / sum by (instance) (weir_disk_size_bytes))`

// Alerts lists all alerts, most severe first. The ones based on weir's exporter also cover brokers that do not
// expose metrics yet. MetricsMissing fires if a series is absent.
//
// The components are listed here because package catalog imports this package. A test there checks that none is
// missing.
var Alerts = slices.Concat(urgentAlerts, hdfs.Descriptor().Alerts, spark.Descriptor().Alerts, connect.Descriptor().Alerts, backup.Descriptor().Alerts, otherAlerts, selfAlerts)

// urgentAlerts lists the critical Kafka alerts, and the warning that precedes a full disk.
var urgentAlerts = []Alert{
	{
		Name: "PartitionsOffline", Expr: `weir_partitions_offline > 0`, For: time.Minute, Severity: component.Critical,
		Description: `{{ $value }} partitions have no leader and are unavailable for reads and writes.`,
		Next:        "ops status",
		Runbook:     "docs/runbooks.md#partitions-are-unavailable",
	},
	{
		Name: "PartitionsUnderMinIsr", Expr: `sum(kafka_server_replicamanager_underminisrpartitioncount) > 0`, For: time.Minute, Severity: component.Critical,
		Description: `{{ $value }} partitions have fewer in-sync replicas than min.insync.replicas and reject writes with acks=all.`,
		Next:        "ops status",
		Runbook:     "docs/runbooks.md#partitions-are-unavailable",
	},
	{
		Name: "NoController", Expr: `weir_controller_known == 0`, For: time.Minute, Severity: component.Critical,
		Description: `The cluster has no active controller. Leader elections and topic changes are blocked.`,
		Next:        "ops doctor",
		Runbook:     "docs/runbooks.md#the-quorum-is-degraded",
	},
	{
		Name: "LogDirectoryOffline", Expr: `kafka_log_logmanager_offlinelogdirectorycount > 0`, For: 0, Severity: component.Critical,
		Description: `A log directory on {{ $labels.instance }} is offline. The broker is running without the replicas on that disk.`,
		Next:        "ops logs --service kafka {{ $labels.instance }}",
		Runbook:     "docs/data.md#a-lost-disk",
	},
	{
		Name: "UncleanElection", Expr: `sum(` + recentUncleanElections + `) > 0`, For: 0, Severity: component.Critical,
		Description: `An out-of-sync replica was elected leader. Acknowledged records may have been lost.`,
		Next:        "ops logs --service kafka --since 1h",
		Runbook:     "docs/runbooks.md#an-unclean-election",
	},
	{
		Name: "BrokerDown", Expr: `weir_broker_up == 0`, For: 2 * time.Minute, Severity: component.Critical,
		Description: `The broker on {{ $labels.instance }} is not responding.`,
		Next:        "ops doctor",
		Runbook:     "docs/runbooks.md#a-broker-or-machine-is-down",
	},
	{
		// The delay allows for a reboot.
		Name: "MachineDown", Component: pairPart, Expr: `max by (cluster, instance) (up and on (instance) up{job="machine"}) == 0`, For: 5 * time.Minute, Severity: component.Critical,
		Description: `None of the metrics endpoints on {{ $labels.instance }} responds. The machine is down or unreachable.`,
		Next:        "ops doctor",
		Runbook:     "docs/runbooks.md#a-broker-or-machine-is-down",
	},
	{
		// The delay covers the interval at which a restarted node is recorded.
		Name: "RaftCertificateExpires", Expr: component.ExpiresSoon("weir_raft_certificate"), For: time.Minute, Severity: component.Critical,
		Description: `{{ $labels.unit }} on {{ $labels.instance }} must be restarted within {{ $value | humanizeDuration }}. Its Raft client still uses the certificate loaded at startup and cannot reconnect after it expires.`,
		Next:        "ops repair --certificates",
		Runbook:     "docs/clients.md#restarts-after-certificate-renewal",
	},
	{
		// The prediction requires at least three hours of history.
		Name: "DiskFills", Severity: component.Critical, For: 10 * time.Minute,
		Expr:        `weir_disk_free_bytes / weir_disk_size_bytes < 0.15 or (predict_linear(weir_disk_free_bytes[6h], 86400) < 0 and weir_disk_free_bytes offset 3h)`,
		Description: `The disk that holds {{ $labels.directory }} on {{ $labels.instance }} is nearly full or will fill up within a day. A broker shuts down when it runs out of disk space. Reduce the retention of the largest topics; if the broker has already stopped, then repair it with ops disk free {{ $labels.instance }}.`,
		Next:        "ops topic list",
		Runbook:     "docs/data.md#a-full-disk",
	},
	{
		// An imbalance is not worth a rebalance while the disks are less than half full.
		Name: "UnevenDisks", Severity: component.Warning, For: time.Hour,
		Expr:        `max(` + usedSpace + `) - min(` + usedSpace + `) > 0.2 and max(` + usedSpace + `) > 0.5`,
		Description: `Disk usage differs by {{ $value | humanizePercentage }} between brokers. One broker may run out of space while others have spare capacity.`,
		Next:        "ops balance",
		Runbook:     "docs/topics.md#rebalance-the-cluster",
	},
}

// otherAlerts lists the remaining Kafka alerts, which are all warnings.
var otherAlerts = []Alert{
	{
		Name: "CertificateExpires", Expr: component.ExpiresSoon("weir_certificate"), For: 0, Severity: component.Warning,
		Description: `The broker certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. After that, TLS clients cannot connect. If weir did not issue it, renew it with its issuer.`,
		Next:        "ops repair --certificates",
		Runbook:     "docs/runbooks.md#a-certificate-expires",
	},
	{
		Name: "JobCertificateExpires", Expr: component.ExpiresSoon("weir_job_certificate"), Severity: component.Warning,
		Description: `The certificate with which monitoring authenticates expires in {{ $value | humanizeDuration }}. After that, it cannot check the brokers. Jobs can have the same certificate.`,
		Next:        "ops repair --certificates",
		Runbook:     "docs/runbooks.md#a-certificate-expires",
	},
	{
		Name: "ClientCertificateExpires", Component: ClientCertificates, Expr: component.ExpiresSoon("weir_client_certificate"), For: 0, Severity: component.Warning,
		Description: `Client certificate {{ $labels.serial }} of user {{ $labels.user }} expires in {{ $value | humanizeDuration }} and has not been replaced. After that, its clients cannot connect.`,
		Next:        "ops user credentials {{ $labels.user }}",
		Runbook:     "docs/users.md#renew-a-client-certificate",
	},
	{
		Name: "RaftTrustStoreChanged", Expr: `weir_raft_truststore_changed > 0`, For: time.Hour, Severity: component.Warning,
		Description: `{{ $labels.unit }} on {{ $labels.instance }} must be restarted. Its Raft client still uses the truststore loaded at startup and rejects controller certificates from a new CA.`,
		Next:        "ops repair --certificates",
		Runbook:     "docs/clients.md#restarts-after-certificate-renewal",
	},
	{
		// This is evaluated per broker, because some replica is always lagging during a rolling restart.
		Name: "ReplicasBehind", Expr: `weir_replicas_behind > 0`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `{{ $value }} replicas on {{ $labels.instance }} are not in the ISR. Their partitions are under-replicated.`,
		Next:        "ops status",
		Runbook:     "docs/runbooks.md#replicas-are-lagging",
	},
	{
		Name: "QuorumMemberMissing", Expr: `weir_quorum_member_up == 0`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `{{ $labels.instance }} is missing from the metadata quorum. The cluster can tolerate one fewer failure.`,
		Next:        "ops verify",
		Runbook:     "docs/runbooks.md#the-quorum-is-degraded",
	},
	{
		Name: "LogCleanerFailed", Expr: `max by (cluster, instance) (` + deadCleanersMetric + ` > 0 or ` + uncleanableMetric + ` > 0)`, For: 0, Severity: component.Warning,
		Description: `The log cleaner on {{ $labels.instance }} has died or has marked a partition as uncleanable. The affected partitions grow without limit.`,
		Next:        "ops doctor",
		Runbook:     "docs/runbooks.md#the-log-cleaner-has-failed",
	},
	{
		Name: "LagGrows", Expr: `weir_group_lag_seconds > 60 and delta(weir_group_lag_seconds[5m]) > 0`, For: 15 * time.Minute, Severity: component.Warning,
		Description: "Consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}, and its oldest unread record keeps aging. Its consumers are stopped, stalled or too slow.",
		Next:        "ops group describe {{ $labels.group }}",
		Runbook:     "docs/runbooks.md#a-consumer-group-is-lagging",
	},
	{
		Name: "VisitsRejected", For: time.Minute, Severity: component.Warning,
		Expr:        `sum by (cluster, topic) (delta(weir_calculator_rejected_offset[15m])) / (sum by (cluster, topic) (delta(weir_calculator_input_offset[15m])) > 0) > 0.5`,
		Description: `The calculator rejects most recent records of {{ $labels.topic }}, so its rankings omit those visits.`,
		Next:        "ops doctor",
		Runbook:     "docs/runbooks.md#visits-are-rejected",
	},
	{
		// The age matches the period for which ops verify warns.
		Name: "CalculatorInputBreak", Expr: `weir_calculator_break_age_seconds < 86400`, Severity: component.Warning,
		Description: `Records of {{ $labels.topic }} were lost, expired uncounted, or were replaced. The calculator has kept its totals, which may omit some visits.`,
		Next:        "ops verify --only jobs",
		Runbook:     "docs/your-site.md#breaks-in-the-input",
	},
	{
		Name: "TransactionOverdue", Expr: `weir_transaction_overdue_seconds > 0`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `A transaction in {{ $labels.topic }} is hanging or has exceeded its timeout. Consumers with read_committed cannot read past it.`,
		Next:        "ops transaction list",
		Runbook:     "docs/runbooks.md#a-transaction-blocks-consumers",
	},
	{
		Name: "BrokerBusy", Expr: idleThreads + ` < 0.3`, For: 15 * time.Minute, Severity: component.Warning,
		Description: `The request handler threads of the broker on {{ $labels.instance }} are less than 30% idle. Requests may be queuing.`,
		Next:        "ops exec {{ $labels.instance }} -- top -b -n 1",
		Runbook:     "docs/runbooks.md#a-broker-is-slow",
	},
	{
		// Each listener has its own network threads.
		Name: "NetworkBusy", Expr: `avg by (instance, listener) (kafka_server_socket_io_wait_ratio) < 0.3`, For: 15 * time.Minute, Severity: component.Warning,
		Description: `The network threads of listener {{ $labels.listener }} on {{ $labels.instance }} are less than 30% idle. Increase num.network.threads or add brokers.`,
		Next:        "ops config get broker all",
		Runbook:     "docs/runbooks.md#a-broker-is-slow",
	},
	{
		Name: "GarbageCollection", Expr: `sum by (instance) (rate(jvm_gc_collection_seconds_sum{job="kafka"}[5m])) > 0.1`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `The broker on {{ $labels.instance }} spends more than 10% of its time in garbage collection. Its heap is probably too small.`,
		Next:        "ops logs --service kafka {{ $labels.instance }}",
		Runbook:     "docs/runbooks.md#a-broker-is-slow",
	},
	{
		Name: "LoginsFail", Expr: `sum by (instance) (rate(kafka_server_socket_failed_authentication_total[5m])) > 1`, For: 5 * time.Minute, Severity: component.Warning,
		Description: `The broker on {{ $labels.instance }} has more than one authentication failure per second.`,
		Next:        "ops logs --service kafka {{ $labels.instance }}",
		Runbook:     "docs/users.md#authentication-and-authorization-errors",
	},
	{
		Name: "MetricsMissing", Expr: `up == 0 unless on (instance) weir_broker_up == 0 or absent(up{job="weir"})`, For: 10 * time.Minute, Severity: component.Warning,
		Description: "Prometheus cannot scrape {{ $labels.job }} metrics from {{ $labels.instance }}. Most alerts depend on the weir exporter. After monitoring is enabled, a broker exposes metrics only once it has been restarted with `ops roll`.",
		Next:        "ops status",
		Runbook:     "docs/runbooks.md#metrics-are-missing",
	},
}

// selfAlerts lists the alerts about monitoring itself.
var selfAlerts = []Alert{
	{
		Name: "MonitoringDegraded", Component: pairPart, Severity: component.Warning, For: 5 * time.Minute,
		Expr:        `max by (cluster, instance) (up{job=~"` + ExporterJob + `|` + serverJob + `"} == 0)`,
		Description: `Prometheus or the weir exporter on {{ $labels.instance }} is not responding. Alerts now depend on the other monitoring machine.`,
		Next:        "ops status",
		Runbook:     "docs/runbooks.md#metrics-are-missing",
	},
	{
		Name: "Watchdog", Component: watchdogPart, Expr: `vector(1)`, Severity: noSeverity,
		Description: `This alert always fires. If it stops arriving, Prometheus or Alertmanager is down, and no other alert arrives either.`,
		Next:        "ops status",
		Runbook:     "docs/monitoring.md#dead-mans-switch",
	},
}
