package doctor

import (
	"context"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// decodeTimeout allows for decoding the metadata logs, which starts a JVM on each machine. That happens only if the
// quorum has no leader and a node is missing.
const decodeTimeout = time.Minute

// LostQuorum reports that a majority of the voters has no metadata, or that a recovery is unfinished. declared is the
// cluster in the stack file, or the zero value if no update is unfinished.
func (r *Report) LostQuorum(ctx context.Context, s *opsconn.Session, declared inventory.Cluster) {
	if len(r.wrongMounts) > 0 { // the metadata may be on the missing disk
		return
	}
	on := func(name string) remote.Runner { return s.On(name) }
	c, err := recovery.New(s.Cluster, on, s)
	if err != nil { // not a KRaft cluster
		return
	}
	if next, err := recovery.New(declared, on, s); err == nil {
		c = c.WithPlanned(next)
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout+clusterTimeout+decodeTimeout)
	defer cancel()
	if problem, fix := c.Diagnose(ctx); problem != "" {
		// The fixes for the machines lead to ops repair, which refuses to run without a quorum.
		at := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Part == "machine" && f.State == Bad })
		if at < 0 {
			at = len(r.Findings)
		}
		r.Findings = slices.Insert(r.Findings, at, Finding{"cluster", "quorum", Bad, problem, fix})
	}
}

// quorumLost reports whether LostQuorum found a problem. Starting an empty node is then unsafe.
func (r *Report) quorumLost() bool { return r.failed("cluster", "quorum") }
