package exporter

import (
	"crypto/x509"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"weir/jobs/internal/exporter/source"
	"weir/provision/kafka/security/clientcert"
)

// View is the result of one poll of the cluster.
type View struct {
	CollectedAt time.Time
	// Brokers and Members record, by machine, whether each declared broker and quorum member is up.
	Brokers, Members map[string]bool
	// OutOfSync is the number of out-of-sync replicas on each machine.
	OutOfSync map[string]int
	// Certificates holds the certificate of each broker, by machine.
	Certificates map[string]*x509.Certificate
	// ClientCertificates holds the users' certificates that have not been replaced.
	ClientCertificates []clientcert.Record
	// Login is the certificate with which the exporter authenticates, if any.
	Login *x509.Certificate
	// Cluster is nil if no broker is reachable.
	Cluster *Cluster
	Lags    []Lag
	Disks   []Disk
	Traffic Traffic
	// Overdue holds, by topic, how long a transaction has blocked consumers beyond its timeout.
	Overdue map[string]time.Duration
	// Breaks holds, by topic, the age of the latest break in a calculator's input.
	Breaks map[string]time.Duration
	// Gauges holds the metrics of the other components that are configured and reachable.
	Gauges []source.Gauge
}

// Cluster summarizes one broker's metadata for the whole cluster.
type Cluster struct {
	Partitions, Offline, UnderReplicated int
	// Controller is true if the cluster has an active controller.
	Controller bool
}

// Lag is the lag of a consumer group on one topic, across all partitions.
type Lag struct {
	Group, Topic string
	Records      int64
	// OldestAge is the age of the oldest unconsumed record. It is a lower bound if the record predates the
	// exporter's start.
	OldestAge time.Duration
}

// Disk describes the file system of a broker's log directory.
type Disk struct {
	Machine, Directory string
	Size, Free         int64
}

// collector is a prometheus.Collector that exposes the latest View, and the worst recent health.
type collector struct {
	latest *atomic.Pointer[View]
	recent recentHealth
}

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("weir_"+name, help, labels, nil)
}

var (
	brokerUp           = metric("broker_up", "Whether the broker is reachable (1) or not (0).", "instance")
	memberUp           = metric("quorum_member_up", "Whether the ZooKeeper server or controller is participating in the quorum (1) or not (0).", "instance")
	partitions         = metric("partitions", "Total number of partitions across all topics.")
	offline            = metric("partitions_offline", "Number of partitions without a leader.")
	underReplicated    = metric("partitions_under_replicated", "Number of under-replicated partitions.")
	minBrokersUp       = metric("brokers_up_min", "Lowest number of brokers that were reachable at the same time during the last two poll intervals.")
	maxOffline         = metric("partitions_offline_max", "Highest number of partitions without a leader during the last two poll intervals.")
	maxUnderReplicated = metric("partitions_under_replicated_max", "Highest number of under-replicated partitions during the last two poll intervals.")
	replicasBehind     = metric("replicas_behind", "Number of replicas on the broker that are not in the ISR.", "instance")
	certificateStart   = metric("certificate_start_timestamp_seconds", "Start of the validity period of the broker's certificate, as a Unix timestamp.", "instance")
	certificateEnd     = metric("certificate_end_timestamp_seconds", "Expiry time of the broker's certificate, as a Unix timestamp.", "instance")
	clientStart        = metric("client_certificate_start_timestamp_seconds", "Start of the validity period of a user's certificate, as a Unix timestamp.", "user", "serial")
	clientEnd          = metric("client_certificate_end_timestamp_seconds", "Expiry time of a user's certificate, as a Unix timestamp.", "user", "serial")
	loginStart         = metric("job_certificate_start_timestamp_seconds", "Start of the validity period of the certificate with which the exporter authenticates, as a Unix timestamp.")
	loginEnd           = metric("job_certificate_end_timestamp_seconds", "Expiry time of the certificate with which the exporter authenticates, as a Unix timestamp.")
	controllerKnown    = metric("controller_known", "Whether the cluster has an active controller (1) or not (0).")
	lagRecords         = metric("group_lag_records", "Consumer group lag in records.", "group", "topic")
	lagSeconds         = metric("group_lag_seconds", "Age in seconds of the oldest record that the consumer group has not consumed.", "group", "topic")
	transactionOverdue = metric("transaction_overdue_seconds", "Time for which an open transaction has blocked read_committed consumers of the topic beyond its timeout. A hanging transaction has no timeout.", "topic")
	brokerWrites       = metric("broker_write_bytes_per_second", "Bytes per second appended to the partitions that the broker leads, during the last poll interval.", "instance")
	brokerReads        = metric("broker_read_bytes_per_second", "Estimated bytes per second that consumer groups read from the partitions that the broker leads.", "instance")
	calculatorInput    = metric("calculator_input_offset", "End offset of a calculator's input topic.", "topic", "partition")
	calculatorRejected = metric("calculator_rejected_offset", "End offset of a calculator's dead-letter topic.", "topic", "partition")
	calculatorBreak    = metric("calculator_break_age_seconds", "Seconds since the latest break in a calculator's input topic.", "topic")
	topicWrites        = metric("topic_write_bytes_per_second", "Bytes per second appended to the topic during the last poll interval, for the ten busiest topics.", "topic")
	diskSize           = metric("disk_size_bytes", "Size in bytes of the file system that holds the log directory.", "instance", "directory")
	diskFree           = metric("disk_free_bytes", "Usable space in bytes on the file system that holds the log directory.", "instance", "directory")
)

// Describe sends no descriptors, because the set of series depends on the cluster.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (s collector) Collect(out chan<- prometheus.Metric) {
	v := s.latest.Load()
	if v == nil {
		return
	}
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	for machine, up := range v.Brokers {
		gauge(brokerUp, boolToFloat(up), machine)
	}
	if lowest, _, ok := s.recent.brokersUp.bounds(); ok {
		gauge(minBrokersUp, float64(lowest))
	}
	for machine, up := range v.Members {
		gauge(memberUp, boolToFloat(up), machine)
	}
	for machine, n := range v.OutOfSync {
		gauge(replicasBehind, float64(n), machine)
	}
	for machine, c := range v.Certificates {
		gauge(certificateStart, float64(c.NotBefore.Unix()), machine)
		gauge(certificateEnd, float64(c.NotAfter.Unix()), machine)
	}
	for _, c := range v.ClientCertificates {
		gauge(clientStart, float64(c.NotBefore.Unix()), c.User, c.Serial)
		gauge(clientEnd, float64(c.NotAfter.Unix()), c.User, c.Serial)
	}
	if c := v.Login; c != nil {
		gauge(loginStart, float64(c.NotBefore.Unix()))
		gauge(loginEnd, float64(c.NotAfter.Unix()))
	}
	if c := v.Cluster; c != nil {
		gauge(partitions, float64(c.Partitions))
		gauge(offline, float64(c.Offline))
		gauge(underReplicated, float64(c.UnderReplicated))
		gauge(controllerKnown, boolToFloat(c.Controller))
		for d, values := range map[*prometheus.Desc]*recentValues{maxOffline: s.recent.offline, maxUnderReplicated: s.recent.underReplicated} {
			if _, highest, ok := values.bounds(); ok {
				gauge(d, float64(highest))
			}
		}
	}
	for _, g := range v.Gauges {
		gauge(metric(g.Name, g.Help), g.Value)
	}
	for _, l := range v.Lags {
		gauge(lagRecords, float64(l.Records), l.Group, l.Topic)
		gauge(lagSeconds, l.OldestAge.Seconds(), l.Group, l.Topic)
	}
	for machine, rate := range v.Traffic.Brokers {
		gauge(brokerWrites, rate.WriteBytes, machine)
		gauge(brokerReads, rate.ReadBytes, machine)
	}
	for topic, bytes := range v.Traffic.Topics {
		gauge(topicWrites, bytes, topic)
	}
	for _, end := range v.Traffic.Calculators {
		desc := calculatorInput
		if end.Rejected {
			desc = calculatorRejected
		}
		gauge(desc, float64(end.Offset), end.Results, strconv.Itoa(int(end.Partition)))
	}
	for topic, age := range v.Breaks {
		gauge(calculatorBreak, age.Seconds(), topic)
	}
	for topic, overdue := range v.Overdue {
		gauge(transactionOverdue, overdue.Seconds(), topic)
	}
	for _, d := range v.Disks {
		gauge(diskSize, float64(d.Size), d.Machine, d.Directory)
		gauge(diskFree, float64(d.Free), d.Machine, d.Directory)
	}
}

func boolToFloat(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}
