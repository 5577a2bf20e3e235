package status

import (
	"context"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/drive/state"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure"
	"weir/provision/remote/timeout"
)

// collectTimeout bounds Collect. It is short because a user is waiting, yet twice as long as it takes to detect
// a machine that drops packets.
const collectTimeout = 8 * time.Second

// Status is a snapshot of a cluster. Its JSON form is stable: fields are only ever added.
type Status struct {
	Cluster string `json:"cluster"`
	// Taken is the time at which collection started. Seconds is how long it took.
	Taken     time.Time  `json:"taken"`
	Seconds   float64    `json:"seconds"`
	Machines  []Machine  `json:"machines"`
	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
	Kafka     *Kafka     `json:"kafka,omitempty"`
	Components
	Topics []Topic `json:"topics"`
	Jobs   []Job   `json:"jobs"`
	// Reassignments lists the partitions whose replicas are moving.
	Reassignments []Reassignment `json:"reassignments,omitempty"`
	// Traffic is omitted if the brokers did not respond in time, and in a support bundle.
	Traffic *Traffic `json:"traffic,omitempty"`
	// RaftCertificates has the restart deadline of each running node whose controller listener uses TLS.
	RaftCertificates []RaftCertificate `json:"raftCertificates,omitempty"`
	// Away lists everything that is declared but is missing, unreachable or not running.
	Away []string `json:"away"`
	// Back lists the machines that were removed from the stack while they were down and are now reachable
	// again.
	Back []string `json:"back,omitempty"`
	// LittleSpace lists the data directories that are low on space.
	LittleSpace []string `json:"littleSpace,omitempty"`
	// WrongVersions lists the running brokers and controllers whose Kafka version is not the declared one.
	WrongVersions []string `json:"wrongVersions,omitempty"`
	// Waiting lists the machines that have not yet received changes that ops up has applied to the other
	// machines.
	Waiting []state.Waiting `json:"waiting,omitempty"`
	// CARotation is the CA rotation that is in progress, if any.
	CARotation *state.CARotation `json:"caRotation,omitempty"`
	// Unfinished lists the procedures that have begun but not finished, in the order in which to continue them.
	Unfinished []procedure.Unfinished `json:"unfinished,omitempty"`
	// UnappliedEdits lists the keys in which the checkout differs from the last successful update.
	UnappliedEdits []string `json:"unappliedEdits,omitempty"`
	// Health is the result of the read-only checks of ops verify. It does not affect the exit code.
	Health *report.Health `json:"health,omitempty"`

	restoring []string
	rebuilds  procedure.Rebuilds
}

// Collect queries all components concurrently. It returns within eight seconds or when ctx is done, even if
// some components do not respond.
func Collect(ctx context.Context, s *opsconn.Session) Status {
	return CollectWith(ctx, s, Machines, Brokers)
}

// CollectWith is like Collect, with replacements for [Machines] and [Brokers].
func CollectWith(ctx context.Context, s *opsconn.Session,
	machines func(context.Context, *opsconn.Session) []Machine, brokers func(context.Context, *opsconn.Session) (*Kafka, []Topic),
) Status {
	ctx, cancel := timeout.Limit(ctx, collectTimeout)
	defer cancel()
	started := time.Now()
	st := Status{Cluster: s.Cluster.Name, Taken: started.UTC(), Topics: []Topic{}, Jobs: []Job{}}
	var wg sync.WaitGroup
	wg.Go(func() { st.Machines = machines(ctx, s) })
	wg.Go(func() { st.ZooKeeper = Ensemble(ctx, s) })
	var reassignments []adminapi.Reassignment
	wg.Go(func() {
		st.Kafka, st.Topics = brokers(ctx, s)
		wg.Go(func() { st.restoring = listRestores(ctx, s, st.Kafka, st.Topics) })
		wg.Go(func() { st.rebuilds = listRebuilds(ctx, s, st.Kafka, st.Topics) })
		reassignments = listReassignments(ctx, s, st.Kafka, st.Topics)
	})
	wg.Go(func() { st.RaftCertificates, _ = RaftCertificates(ctx, s) }) // Machines reports unreachable machines
	var usage diskUsage
	wg.Go(func() { usage = queryDiskUsage(ctx, s) })
	for _, one := range st.sections() {
		wg.Go(func() { one.collect(ctx, s) })
	}
	wg.Go(func() { st.Jobs = collectJobs(ctx, s) })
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
	st.checkExporter(st.Machines)
	st.Away, st.LittleSpace = st.unavailable(), st.lowSpace()
	st.WrongVersions = st.wrongVersions()
	st.Seconds = time.Since(started).Seconds()
	return st
}

// SetHealth records the result of the checks. The cluster is also unhealthy if the status found something missing that they
// did not, such as a job that does not respond.
func (s *Status) SetHealth(checks report.Report) {
	if s.Health = checks.Health(); checks.Healthy && len(s.Away) > 0 {
		s.Health.State, s.Health.Summary = report.Unhealthy, "no response from "+strings.Join(s.Away, ", ")
	}
}
