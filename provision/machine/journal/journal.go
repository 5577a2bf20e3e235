// Package journal records who changed what in the systemd journals of the machines, from which a company's log system
// collects it. A failure to record is only a warning, because it must not prevent the repair of a cluster.
//
// The lines have their own script, which runs only when there is a change. Writing them from the lock would also mark the
// machines that an update only inspects, and writing them at the end of a run would lose them if the run is killed.
//
// This package is not part of weir's public API.
package journal

import (
	"context"
	_ "embed"
	"errors"
	"slices"
	"strings"
	"time"

	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// Step names the script that writes to the journal.
	Step = "write to the journal"
	// writeTimeout allows for an SSH handshake with a busy machine.
	writeTimeout = 5 * time.Second
	// clusterCopies is the number of machines that record a change to the whole cluster. Three allow for one being
	// down and another being replaced.
	clusterCopies = 3
)

//go:embed record.sh
var script string

// Writer holds the settings of one run.
type Writer struct {
	// Author is called only if there is something to record.
	Author func() Author
	// Warn reports that an action was not recorded.
	Warn func(string)
}

type writerKey struct{}

// With returns a context in which actions are recorded. Without it, the functions of this package do nothing.
func With(ctx context.Context, w Writer) context.Context {
	return context.WithValue(ctx, writerKey{}, w)
}

// Record writes one line for each action that is about to run on a machine. It does not warn if the machine is
// unreachable, because the actions then fail too.
func Record(ctx context.Context, on remote.Runner, actions ...string) {
	w, enabled := ctx.Value(writerKey{}).(Writer)
	if !enabled || len(actions) == 0 {
		return
	}
	err := write(ctx, on, w.lines(actions))
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*remote.ConnectError)) {
		w.Warn("the machine's journal will be incomplete: " + err.Error())
	}
}

// RecordCluster writes one line for each action that changes a whole cluster, on its first machines. It returns the
// machines that failed, and warns only if all did.
func RecordCluster(ctx context.Context, machines []remote.Runner, actions ...string) (failed []string) {
	w, enabled := ctx.Value(writerKey{}).(Writer)
	if !enabled || len(actions) == 0 || len(machines) == 0 {
		return nil
	}
	lines := w.lines(actions)
	errs := parallel.Map(machines[:min(len(machines), clusterCopies)], func(on remote.Runner) error { return write(ctx, on, lines) })
	for i, err := range errs {
		if err != nil {
			failed = append(failed, machines[i].Machine())
		}
	}
	if !slices.Contains(errs, nil) && ctx.Err() == nil {
		w.Warn("no machine recorded the change in its journal: " + errs[0].Error())
	}
	return failed
}

func (w Writer) lines(actions []string) string {
	author := w.Author()
	var lines strings.Builder
	for _, action := range actions {
		lines.WriteString(author.line(action))
	}
	return lines.String()
}

func write(ctx context.Context, on remote.Runner, lines string) error {
	ctx, cancel := timeout.Limit(ctx, writeTimeout)
	defer cancel()
	_, err := on.Run(ctx, remote.Script{Step: Step, Text: script, Stdin: strings.NewReader(lines)})
	return err
}
