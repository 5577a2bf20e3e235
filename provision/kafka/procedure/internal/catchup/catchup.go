// Package catchup measures how far Kafka's nodes are from being in sync: the replicas that they copy, the metadata that
// they fetch, and the logs that they recover after a crash.
//
// A replica's progress is its growth relative to the leader. The number of copied bytes increases even while the replica
// falls behind, and the difference in size shrinks whenever retention deletes a segment. Log recovery is measured as the
// bytes that the process reads, because the broker serves no requests yet, and its messages depend on the log level.
//
// This package is not part of weir's public API.
package catchup

import (
	"context"
	"fmt"

	"weir/provision/fleet/progress"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
)

// Nodes are the brokers or the dedicated controllers of a cluster.
type Nodes struct {
	// Admin queries either the brokers or the controllers; see [cluster.Admin.ForControllers].
	Admin *cluster.Admin
	// Machines has the name of each node's machine, by node ID.
	Machines map[int32]string
	// On has the machines by name. The log recovery of a broker without an entry is not measured.
	On map[string]remote.Runner
}

// Track makes the wait that ctx belongs to last while any of the nodes catches up; see [progress.Track].
func (n Nodes) Track(ctx context.Context) {
	if len(n.Admin.Controllers()) > 0 {
		progress.Track(ctx, "controllers", n.replication)
		return
	}
	n.TrackRecovery(ctx)
	progress.Track(ctx, "replication", n.replication)
}

// TrackRecovery is the part of Track that covers the brokers' log recovery.
func (n Nodes) TrackRecovery(ctx context.Context) { progress.Track(ctx, "log recovery", n.recovery) }

func (n Nodes) replication(ctx context.Context) (progress.Report, error) {
	v, err := n.Admin.View(ctx)
	if err != nil {
		return progress.Report{}, err
	}
	report := n.Replicas(ctx, v)
	report.Work = append(n.metadata(v), report.Work...)
	return report, nil
}

// name describes a node in a role, as in "broker 2 on db-2".
func (n Nodes) name(role string, id int32) string {
	if machine, known := n.Machines[id]; known {
		return fmt.Sprintf("%s %d on %s", role, id, machine)
	}
	return fmt.Sprintf("%s %d", role, id)
}

// logsCommand returns the command that shows a node's log.
func (n Nodes) logsCommand(id int32) string {
	if machine, known := n.Machines[id]; known {
		return "`ops logs " + machine + "`"
	}
	return "`ops logs`"
}
