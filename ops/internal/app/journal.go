package app

import (
	"context"
	"sync"

	"weir/ops/internal/opsconn"
	"weir/provision/machine/journal"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

// WithJournal returns a context in which the command's changes are recorded in the machines' journals.
func (a *App) WithJournal(ctx context.Context) context.Context {
	commit := sync.OnceValue(func() string {
		p, _ := a.Project() // an inventory file belongs to no project
		return journal.Commit(p.Root)
	})
	return journal.With(ctx, journal.Writer{
		Author: func() journal.Author {
			process := runlog.Begin{}.WithCurrentProcess()
			_, stack, _ := a.RunLogs() // the run has already reported any error
			return journal.Author{User: process.Who, Host: process.On, Commit: commit(), Stack: stack, Run: a.run}
		},
		Warn: a.Console.Warn,
	})
}

// Journal starts to record a change to the whole cluster, and returns a function that waits for it. The change itself
// need not wait for a machine that is down.
func (a *App) Journal(ctx context.Context, action string) (wait func()) {
	var writing sync.WaitGroup
	writing.Go(func() {
		ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), secretTimeout) // an interrupted command may have made its change
		defer cancel()
		cluster, err := a.knownCluster(ctx)
		if err != nil { // before the first update has finished, only changes on machines are recorded
			return
		}
		s, err := opsconn.Open(ctx, cluster, a.Connection())
		if err != nil { // the command fails for the same reason
			return
		}
		defer s.Close()
		var machines []remote.Runner
		for _, m := range cluster.Machines {
			machines = append(machines, s.On(m.Name))
		}
		journal.RecordCluster(ctx, machines, action)
	})
	return writing.Wait
}
