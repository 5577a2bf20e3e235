package recovery

import (
	"context"
	_ "embed"

	"weir/provision/kafka/security/raftcert"
	"weir/provision/remote"
)

//go:embed metric.sh
var metricScript string

const (
	// metricName is the time of a recovery's latest step. The alert UncleanElection uses it to ignore the recovery's elections.
	metricName = "weir_quorum_recovery_timestamp_seconds"
	metricFile = raftcert.MetricsDir + "/weir-quorum-recovery.prom"
)

// writeMetric records the current time in a file on the machine.
func writeMetric(ctx context.Context, r remote.Runner, file string) error {
	text := prelude + "metric=" + metricName + " file=" + remote.Quote(file) + "\n" + metricScript
	_, err := r.Run(ctx, remote.Script{Step: "record the time of the recovery", Text: text, Root: true})
	return err
}
