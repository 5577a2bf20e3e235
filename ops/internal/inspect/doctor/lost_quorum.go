package doctor

import (
	"context"
	"slices"

	"weir/ops/internal/connection"
	"weir/provision/kafka/recovery"
	"weir/provision/remote"
	"weir/provision/timeout"
)

// LostQuorum reports that a majority of the controllers has no metadata, or that a recovery is unfinished.
func (r *Report) LostQuorum(ctx context.Context, s *connection.Session) {
	c, err := recovery.New(s.Cluster, func(name string) remote.Runner { return s.On(name) }, s)
	if err != nil { // not a KRaft cluster
		return
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout+clusterTimeout)
	defer cancel()
	if problem, fix := c.Diagnose(ctx); problem != "" {
		r.add("cluster", "quorum", Bad, problem, fix)
	}
}

// quorumLost reports whether LostQuorum found a problem. Starting an empty node is then unsafe.
func (r *Report) quorumLost() bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Part == "cluster" && f.Subject == "quorum" })
}
