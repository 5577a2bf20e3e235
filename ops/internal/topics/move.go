package topics

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

// moveFlags holds the flags that limit a reassignment.
type moveFlags struct {
	throttle int64 // bytes per second
	batch    int
	// maxDiskUsage is in percent.
	maxDiskUsage int
	// batchSet reports whether --batch was given, which makes it a hard limit on the batch size.
	batchSet func() bool
}

func (f *moveFlags) add(c *cobra.Command, rate int64, throttle, batch string) {
	f.throttle = rate
	c.Flags().Var(app.RateFlag(&f.throttle, phrase.MiB), "throttle", throttle+", in MiB/s or with a unit (0 for unlimited)")
	c.Flags().IntVar(&f.batch, "batch", reassign.DefaultBatch, batch+"; if unset, a batch may include more when they are small")
	f.batchSet = func() bool { return c.Flags().Changed("batch") }
}

func (f *moveFlags) addDiskLimit(c *cobra.Command) {
	c.Flags().IntVar(&f.maxDiskUsage, "max-disk-usage", 100*adminapi.MaxDiskUsage, "fill no disk beyond this `percentage`")
}

// moveRun is a reassignment that a command runs.
type moveRun struct {
	reassign.Run
	conn *opsconn.Session
	// logs and stack locate its run log.
	logs  runlog.Dir
	stack string
}

// withReassignment opens a session for a reassignment and calls do with it.
func (a commands) withReassignment(ctx context.Context, f moveFlags, output app.Format, do func(run moveRun) error) error {
	if f.batch < 1 {
		return exit.Usage(errors.New("--batch must be at least 1"))
	}
	if f.maxDiskUsage < 0 || f.maxDiskUsage > 100 {
		return exit.Usage(errors.New("--max-disk-usage must be a percentage of at most 100"))
	}
	logs, name, err := a.RunLogs()
	if err != nil {
		return err
	}
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequireFeature(opsconn.AdminFeatures); err != nil {
		return err
	}
	session := a.ForMoves(s)
	if session.Admin, err = s.Admin(ctx); err != nil {
		return cmp.Or(a.Unfinished(ctx, s).Check(procedure.Reassignment), err)
	}
	defer session.Admin.Close()
	run := reassign.Run{
		Session: session, Rate: f.throttle, Batch: f.batch, MaxDiskUsage: float64(f.maxDiskUsage) / 100,
		OnResult: a.Println, OnProgress: a.Console.Progress, Warn: a.Console.Warn,
	}
	if !f.batchSet() {
		run.SmallBatchBytes = reassign.SmallBatch
	}
	if output != app.Table {
		run.OnResult = a.Console.Note
	}
	return do(moveRun{run, s, logs, name})
}

// begin opens the record of moves, and completes an earlier run's batch. A dry run does neither.
func (a commands) begin(ctx context.Context, run *moveRun, k *app.Consent) (end func() error, err error) {
	if k.DryRun {
		return func() error { return nil }, nil
	}
	if err := a.Unfinished(ctx, run.conn).Check(procedure.Reassignment); err != nil {
		return nil, err
	}
	log, left, err := reassign.OpenLog(ctx, run.Session, a.Console.Note)
	if err != nil {
		return nil, err
	}
	run.Log = log
	const activity = "checking for reassignments in progress"
	endBeat := a.Console.NewProgress().StartHeartbeat(activity)
	defer func() { endBeat() }()
	confirm := func(action string) (bool, error) {
		endBeat() // it would write over the prompt
		defer func() { endBeat = a.Console.NewProgress().StartHeartbeat(activity) }()
		return a.Confirm(k, action)
	}
	if err := run.Resume(ctx, left, confirm); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log.Close, nil
}

// move carries out a confirmed plan, and records it in the run log and the machines' journals.
func (a commands) move(ctx context.Context, run moveRun, d reassign.Document, remaining reassign.Planner) error {
	return a.LogRun(ctx, run.logs, run.stack, func(log *runlog.Log) error {
		log.AddSecrets(run.Session.Cluster.Secrets()...)
		defer a.Console.NewProgress().StartHeartbeat("moving replicas")()
		defer a.Journal(ctx, "move "+phrase.Count(len(d.Moves), "partition"))()
		run.Step = app.LogSteps(log)
		run.Warn = func(text string) {
			log.Write(runlog.Entry{Warning: text})
			a.Console.Warn(text)
		}
		run.OnReceipt = func(r *receipt.Receipt) {
			log.Write(runlog.Entry{Receipt: r})
			run.OnResult("receipt: " + r.String())
		}
		log.BeginMoves()
		return run.Move(ctx, d, remaining)
	})
}

// showWarnings prints the warnings of a plan.
func (a commands) showWarnings(d reassign.Document) {
	for _, warning := range d.Warnings {
		a.Console.Warn(warning)
	}
}
