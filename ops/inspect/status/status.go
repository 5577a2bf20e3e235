package status

import (
	"context"
	"sync"
	"time"

	"weir/ops/connect"
	"weir/ops/drive/state"
	"weir/provision/broker"
	"weir/provision/timeout"
)

// collectTimeout bounds the whole: a machine that drops packets is found out in
// half of it, and a person waits in front of a screen.
const collectTimeout = 8 * time.Second

// Status is a cluster at one moment. Its JSON form is stable: fields are only
// ever added.
type Status struct {
	Cluster string `json:"cluster"`
	// Taken is when collecting began; Seconds is how long it took.
	Taken     time.Time  `json:"taken"`
	Seconds   float64    `json:"seconds"`
	Machines  []Machine  `json:"machines"`
	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
	Kafka     *Kafka     `json:"kafka,omitempty"`
	HDFS      *HDFS      `json:"hdfs,omitempty"`
	Spark     *Spark     `json:"spark,omitempty"`
	// Monitoring has the alerts that fire; nil where the cluster has no Prometheus.
	Monitoring *Monitoring `json:"monitoring,omitempty"`
	Topics     []Topic     `json:"topics"`
	Jobs       []Job       `json:"jobs"`
	// Reassignments lists the partitions whose replicas are moving.
	Reassignments []Reassignment `json:"reassignments,omitempty"`
	// RaftCertificates has the restart deadline of each running node whose controller listener uses TLS.
	RaftCertificates []RaftCertificate `json:"raftCertificates,omitempty"`
	// Away describes what is declared and was not found at work.
	Away []string `json:"away"`
	// Back describes machines that left while they were off, and answer again.
	Back []string `json:"back,omitempty"`
	// LittleSpace describes data directories with less room than there should be.
	LittleSpace []string `json:"littleSpace,omitempty"`
	// Waiting lists the machines that lack a part of what the last ups changed elsewhere.
	Waiting []state.Waiting `json:"waiting,omitempty"`
	// CARotation is the CA rotation that is in progress, if any.
	CARotation *state.CARotation `json:"caRotation,omitempty"`
}

// Collect looks at everything at once. It returns within eight seconds, or when
// ctx ends, whatever does not answer.
func Collect(ctx context.Context, s *connect.Session) Status {
	ctx, cancel := timeout.Limit(ctx, collectTimeout)
	defer cancel()
	started := time.Now()
	st := Status{Cluster: s.Cluster.Name, Taken: started.UTC(), Topics: []Topic{}, Jobs: []Job{}}
	var wg sync.WaitGroup
	wg.Go(func() { st.Machines = Machines(ctx, s) })
	wg.Go(func() { st.ZooKeeper = Ensemble(ctx, s) })
	var reassignments []broker.Reassignment
	wg.Go(func() {
		st.Kafka, st.Topics = Brokers(ctx, s)
		reassignments = listReassignments(ctx, s, st.Kafka, st.Topics)
	})
	wg.Go(func() { st.RaftCertificates, _ = RaftCertificates(ctx, s) }) // Machines reports unreachable machines
	var usage diskUsage
	wg.Go(func() { usage = queryDiskUsage(ctx, s) })
	wg.Go(func() { st.HDFS = fileSystem(ctx, s) })
	wg.Go(func() { st.Spark = workers(ctx, s) })
	wg.Go(func() { st.Jobs = collectJobs(ctx, s) })
	wg.Go(func() { st.Monitoring = queryAlerts(ctx, s) })
	wg.Wait()
	for i := range st.Jobs {
		st.Jobs[i].fillService(st.Machines)
	}
	if st.Kafka != nil {
		for i := range st.Kafka.Brokers {
			st.Kafka.Brokers[i].fillDiskUsage(usage)
		}
	}
	st.Reassignments = reassignmentsOf(reassignments, st.Kafka, usage.disks)
	st.markStoppedControllers()
	st.Monitoring.checkExporter(st.Machines)
	st.Away, st.LittleSpace = st.unavailable(), st.lowSpace()
	st.Seconds = time.Since(started).Seconds()
	return st
}
