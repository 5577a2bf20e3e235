package catchup

import (
	"context"
	_ "embed"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/fleet/progress"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

//go:embed recovery.sh
var recoveryScript string

const (
	// readStep is the precision of the measurement. The count includes network traffic, so a node whose recovery hangs
	// still reads a few kilobytes of metadata per second.
	readStep = 16 << 20
	// maxRecoveryOutput limits the output of recoveryScript, which is one number.
	maxRecoveryOutput = 1 << 10
)

// recovery measures the unregistered brokers that are loading their logs. It needs no response from the cluster,
// because all brokers recover concurrently after a power failure.
func (n Nodes) recovery(ctx context.Context) (report progress.Report, _ error) {
	registered := n.registered(ctx)
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(n.Machines)), func(id int32) bool {
		return registered[id] != "" || n.On[n.Machines[id]] == nil
	})
	for i, items := range parallel.Map(ids, func(id int32) map[string]progress.Item { return bytesRead(ctx, n.On[n.Machines[id]]) }) {
		if items != nil {
			report.Work = append(report.Work, progress.Work{
				Name: "log loading of " + n.name("broker", ids[i]), Items: items,
				Hint: "check the broker's log with " + n.logsCommand(ids[i]) + ", and its disks with `ops doctor`",
			})
		}
	}
	return report, nil
}

// registered returns the addresses of the registered brokers, or nil if the cluster does not respond promptly.
func (n Nodes) registered(ctx context.Context) map[int32]string {
	ctx, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
	defer cancel()
	v, _ := n.Admin.View(ctx)
	return v.Brokers
}

// bytesRead returns the progress of the log recovery on a machine, or nil if the broker is not recovering.
func bytesRead(ctx context.Context, on remote.Runner) map[string]progress.Item {
	out, err := on.Run(ctx, remote.Script{
		Step: "measuring log recovery", Text: "unit=" + remote.Quote(kafka.Unit) + "\n" + recoveryScript, Root: true, Limit: maxRecoveryOutput,
	})
	if err != nil {
		return map[string]progress.Item{"logs": {Unknown: true}}
	}
	read, err := strconv.ParseInt(strings.TrimSpace(string(out.Stdout)), 10, 64)
	if err != nil || read < readStep { // a clean start uses the same threads, but reads little
		return nil
	}
	return map[string]progress.Item{"logs": {Done: read - read%readStep, Total: progress.NoTotal}}
}
