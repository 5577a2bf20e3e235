package exporter

import (
	"crypto/x509"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// View describes a cluster at one moment.
type View struct {
	Taken time.Time
	// Brokers says by machine which declared brokers answer, Members who keeps the metadata.
	Brokers, Members map[string]bool
	// Behind counts by machine the replicas that are not in sync.
	Behind map[string]int
	// Certificates holds the certificate of each broker, by machine.
	Certificates map[string]*x509.Certificate
	// Cluster is nil where no broker answers.
	Cluster *Cluster
	Lags    []Lag
	Disks   []Disk
	// HDFS and Spark are nil where there are none, or do not answer.
	HDFS  *FileSystem
	Spark *Spark
}

// Cluster counts what a broker knows of the whole cluster.
type Cluster struct {
	Partitions, Offline, UnderReplicated int
	// Controller says that there is one.
	Controller bool
}

// Lag measures how far a group is behind in a topic, in all partitions together.
type Lag struct {
	Group, Topic string
	Records      int64
	// Behind is the age of the oldest record that it has not read. It is at least that old where the
	// exporter has not run for longer.
	Behind time.Duration
}

// Disk is the file system of a broker's data.
type Disk struct {
	Machine, Directory string
	Size, Free         int64
}

// shown gives Prometheus the last view.
type collector struct{ latest *atomic.Pointer[View] }

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("weir_"+name, help, labels, nil)
}

var (
	brokerUp         = metric("broker_up", "1 where the declared broker answers.", "instance")
	memberUp         = metric("quorum_member_up", "1 where a declared member of ZooKeeper or of the controllers takes part.", "instance")
	partitions       = metric("partitions", "Partitions of all topics.")
	offline          = metric("partitions_offline", "Partitions without a leader.")
	underReplicated  = metric("partitions_under_replicated", "Partitions with replicas that are not in sync.")
	replicasBehind   = metric("replicas_behind", "Replicas on a broker that are not in sync.", "instance")
	certificateStart = metric("certificate_start_timestamp_seconds", "Start of the validity period of a broker's certificate.", "instance")
	certificateEnd   = metric("certificate_end_timestamp_seconds", "When a broker's certificate ends.", "instance")
	controllerKnown  = metric("controller_known", "1 where the cluster has a controller.")
	lagRecords       = metric("group_lag_records", "Records that a group has not read.", "group", "topic")
	lagSeconds       = metric("group_lag_seconds", "Age of the oldest record that a group has not read.", "group", "topic")
	diskSize         = metric("disk_size_bytes", "Size of the file system with a broker's data.", "instance", "directory")
	diskFree         = metric("disk_free_bytes", "What is free of it for the broker.", "instance", "directory")
)

// Describe tells nothing: the series are those of the cluster.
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
	for machine, up := range v.Members {
		gauge(memberUp, boolToFloat(up), machine)
	}
	for machine, n := range v.Behind {
		gauge(replicasBehind, float64(n), machine)
	}
	for machine, c := range v.Certificates {
		gauge(certificateStart, float64(c.NotBefore.Unix()), machine)
		gauge(certificateEnd, float64(c.NotAfter.Unix()), machine)
	}
	if c := v.Cluster; c != nil {
		gauge(partitions, float64(c.Partitions))
		gauge(offline, float64(c.Offline))
		gauge(underReplicated, float64(c.UnderReplicated))
		gauge(controllerKnown, boolToFloat(c.Controller))
	}
	v.HDFS.collect(gauge)
	v.Spark.collect(gauge)
	for _, l := range v.Lags {
		gauge(lagRecords, float64(l.Records), l.Group, l.Topic)
		gauge(lagSeconds, l.Behind.Seconds(), l.Group, l.Topic)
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
