package provider

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"weir/infra/provider/internal/recorder"
	"weir/provision/inventory"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/kafka/procedure/receipt"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// newMoves returns a reassignment that reports to the engine, and keeps its record on hosts.
func (e *Env) newMoves(ctx context.Context, admin *cluster.Admin, c inventory.Cluster, hosts map[string]remote.Host, rate int64) reassign.Run {
	store := reassign.Store{Dir: e.stackDir(ctx), Machines: slices.Sorted(maps.Keys(hosts))}
	store.Run = func(ctx context.Context, name string, s remote.Script) (remote.Result, error) {
		return e.Fleet.Pool.On(hosts[name]).Run(ctx, s)
	}
	log := recorder.From(ctx)
	for _, name := range store.Machines {
		log.OnHosts(hosts[name])
		log.RedactHost(hosts[name])
	}
	return reassign.Run{
		Session: &reassign.Session{Conn: admin, Admin: admin, Cluster: c, Store: store},
		Rate:    rate, Batch: reassign.DefaultBatch, SmallBatchBytes: reassign.SmallBatch, Step: log.Step,
		OnResult:   func(text string) { recorder.Note(ctx, text) },
		OnProgress: func(text string) { recorder.Status(ctx, text) },
		OnReceipt:  func(r *receipt.Receipt) { recorder.Receipt(ctx, r) },
		Warn:       func(text string) { recorder.Warn(ctx, text) },
	}
}

// stackDir returns the directory in which ops keeps the stack's local files, or "" if the project has no .weir.
func (e *Env) stackDir(ctx context.Context) string {
	root, stack := e.root(), recorder.From(ctx).Stack()
	if e.Driver == Ops { // ops need not run in its project
		root = e.Project
	}
	if root == "" || stack == "" || strings.HasPrefix(stack, ".") {
		return ""
	}
	return filepath.Dir(string(runlog.In(root, stack)))
}

// withRecord calls do with a run that holds the record of moves, and with the record that an earlier run left.
func (e *Env) withRecord(ctx context.Context, run reassign.Run, do func(reassign.Run, reassign.Record) error) error {
	e.update.Moves.Running.Lock()
	defer e.update.Moves.Running.Unlock()
	log, left, err := reassign.OpenLog(ctx, run.Session, run.OnProgress)
	if err != nil {
		return err
	}
	defer log.Close() // the record has already been written
	run.Log = log
	return do(run, left)
}

// move completes any earlier reassignment, and then plans and runs another.
func (e *Env) move(ctx context.Context, run reassign.Run, plan func(reassign.Run) (reassign.Document, reassign.Planner, error)) error {
	return e.withRecord(ctx, run, func(run reassign.Run, left reassign.Record) error { return resumeAndMove(ctx, run, left, plan) })
}

func resumeAndMove(ctx context.Context, run reassign.Run, left reassign.Record, plan func(reassign.Run) (reassign.Document, reassign.Planner, error)) error {
	if err := run.Resume(ctx, left, nil); err != nil {
		return err
	}
	d, remaining, err := plan(run)
	if err != nil || len(d.Moves) == 0 {
		return err
	}
	for _, warning := range d.Warnings {
		run.Warn(warning)
	}
	run.OnResult("moving replicas: " + d.Summary(run.Rate))
	recorder.From(ctx).BeginMoves()
	return run.Move(ctx, d, remaining)
}

// once adapts the result of a planner whose moves are not planned again.
func once(d reassign.Document, err error) (reassign.Document, reassign.Planner, error) {
	return d, nil, err
}

// warnIfMoveFailed turns the error of a reassignment into a warning, except for an interruption and for lost records.
func warnIfMoveFailed(ctx context.Context, err error, next string) error {
	if err == nil || ctx.Err() != nil || errors.As(err, new(*probe.LostError)) {
		return errors.Join(err, ctx.Err())
	}
	recorder.Warn(ctx, hint.Message(hint.Wrap(err, "%s", next)))
	return nil
}
