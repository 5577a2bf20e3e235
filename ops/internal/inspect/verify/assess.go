package verify

import (
	"context"
	"slices"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
)

// assessLimit allows for an unresponsive broker (6 s), and then for the requests to the other brokers.
const assessLimit = 12 * time.Second

// skippedInStatus returns the checks whose rows do not allow [Assess] to run them.
func skippedInStatus(c inventory.Cluster, watch bool) (names []string) {
	for _, one := range checks() {
		if !one.inStatus.allows(c, watch) {
			names = append(names, one.name)
		}
	}
	return names
}

// Assess returns the status of a cluster, including its health, and the report on which that is based. It runs the checks
// of [Run] that change nothing, starting with the same observations that the status shows. They wait at most maxGrace for a
// transient condition to end.
func Assess(ctx context.Context, s *opsconn.Session, o Options, maxGrace time.Duration) (status.Status, report.Report) {
	o.Skip = slices.Concat(o.Skip, skippedInStatus(s.Cluster, o.Watch))
	o.Timeout = 0
	o.runLimit = assessLimit + maxGrace
	c, cancel := newChecker(ctx, s, o)
	defer cancel()
	c.passive, c.maxGrace = true, maxGrace
	evaluated := make(chan report.Report, 1)
	go func() { evaluated <- c.evaluate(ctx, o) }()
	observed := status.CollectWith(ctx, s, c.sharedMachines, c.sharedBrokers)
	found := <-evaluated
	observed.SetHealth(found)
	return observed, found
}

// sharedMachines returns the observations that the checks evaluate.
func (c *checker) sharedMachines(ctx context.Context, _ *opsconn.Session) []status.Machine {
	all, _ := c.states(context.WithoutCancel(ctx), time.Time{}) // cannot fail; the probes have a timeout
	return slices.Clone(all)
}

// sharedBrokers returns the metadata that the checks evaluate. It copies the parts that the status modifies.
func (c *checker) sharedBrokers(ctx context.Context, s *opsconn.Session) (*status.Kafka, []status.Topic) {
	if s.Cluster.Kafka == nil {
		return status.Brokers(ctx, s)
	}
	a, _ := c.queryBrokers(context.WithoutCancel(ctx), time.Time{}) // cannot fail; the run's timeout bounds the query
	k := *a.kafka
	k.Brokers, k.Controllers, k.UndeclaredVoters = slices.Clone(k.Brokers), slices.Clone(k.Controllers), slices.Clone(k.UndeclaredVoters)
	return &k, a.topics
}
