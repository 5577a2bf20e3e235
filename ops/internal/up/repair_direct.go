package up

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/inspect"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
)

// updateInstead is printed with the commands of the Pulumi CLI.
const updateInstead = "check for unwanted edits with `ops preview`, then run `ops up`"

// repairDirectly runs the steps of [hint.DirectRepair], for a custom program without a Cluster resource. It runs no update, because
// ops cannot make such a program ignore its edits.
func (r *repairRun) repairDirectly(ctx context.Context, s *drive.Stack) (err error) {
	if r.flags.certificates || r.flags.revertTopics {
		return hint.Wrap(errors.New("no changes were made: only the stack's Pulumi program can renew certificates or revert topics"), updateInstead)
	}
	if r.cluster, err = r.Cluster(ctx); err != nil {
		return err
	}
	r.stack = &app.OpenedStack{Stack: s}
	r.Console.Note("this repair does not run the stack's Pulumi program, which starts stopped services and restores files and topics\n" + hint.Line("if you need those repairs, "+updateInstead))
	if r.flags.DryRun {
		return runSteps(ctx, r.resyncBefore, r.cleanUpMoves, r.rebuildReplicas)
	}
	return r.LogEngineRun(ctx, s, func(*drive.Stack) error {
		return runSteps(ctx,
			r.refuseConflicts,
			r.resyncAfter,
			r.cleanUpMoves,
			r.clearLeftovers,
			r.rebuildReplicas,
			r.reportUnchanged,
			r.checkRunning,
			r.verifyDirectRepair,
		)
	})
}

// refuseConflicts allows an unfinished update, because these steps undo no part of it, and its gates may be waiting for them.
func (r *repairRun) refuseConflicts(ctx context.Context) error {
	s, err := r.UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	return cmp.Or(r.CheckNoRun(), r.Unfinished(ctx, s).Check(procedure.Update))
}

// cleanUpMoves replaces the cleanup of the Rebalance resource, which a program need not declare.
func (r *repairRun) cleanUpMoves(ctx context.Context) error {
	if r.cluster.Kafka == nil {
		return nil
	}
	s, err := r.UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if !r.noteThrottles(ctx, s) || r.flags.DryRun {
		return nil
	}
	if err = r.Guard(ctx, s); err == nil {
		r.repairedDirectly, err = true, r.CleanUpReassignment(ctx, s)
	}
	return r.warnIfFailed(ctx, err, "remove leftover throttles with `ops topic reassign --remove-throttles`")
}

// checkRunning fails if a service is stopped, because the verification would wait for it in vain.
func (r *repairRun) checkRunning(ctx context.Context) error {
	s, err := r.UnverifiedSession(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	var stopped []string
	for _, m := range status.Machines(ctx, s) {
		for _, v := range m.Services {
			if v.Known && v.Down() && !v.Skipped() {
				stopped = append(stopped, table.Clean(v.Unit+" on "+m.Name+" is not running"))
			}
		}
	}
	if len(stopped) == 0 {
		return nil
	}
	r.Console.Warn(strings.Join(stopped, "\n") + "\n" + hint.Line(updateInstead))
	return app.CheckError{Code: exit.Unhealthy, Found: stopped}
}

// verifyDirectRepair keeps the advice to run an update.
func (r *repairRun) verifyDirectRepair(ctx context.Context) error {
	if !r.verified {
		return nil
	}
	defer r.progress.StartHeartbeat("checking the cluster")()
	var wait time.Duration
	if r.repairedDirectly {
		wait = inspect.SettleTimeout(r.cluster)
	}
	found, err := inspect.VerifySettled(ctx, r.App, r.cluster, wait, hint.DirectRepair)
	if err != nil || found.ExitCode() == exit.OK {
		return err
	}
	return app.CheckError{Code: found.ExitCode(), Found: found.Problems()}
}
