package up

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"weir/infra/stack/applied"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui"
	"weir/ops/internal/ui/table"
	"weir/ops/internal/up/plan"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/machine"
	"weir/provision/message/hint"
)

type repairFlags struct {
	*app.Consent
	certificates, revertTopics, skipVerify bool
}

func (a commands) repairCommand() *cobra.Command {
	var f repairFlags
	c := &cobra.Command{
		Use:   "repair",
		Short: "Return the cluster to the last applied configuration, ignoring edits",
		Long: `Return the cluster to the configuration of the last successful update, then verify it. The command
starts stopped services, restores files, rebuilds empty disks and renews certificates, with the same
plan, prompt and gates as ops up. You can interrupt it and run it again. It also offers to rebuild
in-sync replicas that are missing records which their leaders have, and to resynchronize ZooKeeper
members that are damaged or differ from the majority.

It ignores edits in the checkout, except for the SSH login. It finalizes nothing, and deletes only
the replicas that it rebuilds. Manual changes to topics are listed after the repair, and are
reverted only if you confirm that separately; --yes keeps them.

It changes nothing if a file or secret that the applied configuration refers to has changed. If a
later update is unfinished, it only rebuilds replicas and resynchronizes ZooKeeper.

For a Cluster resource, it runs your program with the Pulumi CLI, and updates only that cluster.
For any other custom program, it rebuilds replicas, resynchronizes ZooKeeper and removes leftover
settings and throttles. It leaves the other repairs to pulumi up --refresh.

With --certificates, it only renews the certificates that are due, and restarts the running services
that have to load them. It skips a component that also needs another repair, and exits with code 10.`,
		Example: `  ops repair --dry-run
  ops repair --certificates --yes   # safe to schedule`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return a.repair(c.Context(), f) },
	}
	f.Consent = app.ConsentFlags(c)
	c.Flags().BoolVar(&f.certificates, "certificates", false, "only renew the certificates that are due; start no stopped service")
	c.Flags().BoolVar(&f.revertTopics, "revert-topics", false, "also revert manual changes to topics, unless that would expire records")
	c.Flags().BoolVar(&f.skipVerify, "no-verify", false, "do not verify the cluster afterwards")
	c.MarkFlagsMutuallyExclusive("certificates", "revert-topics")
	return c
}

// repairRun is a run whose stack file is the applied configuration.
type repairRun struct {
	*run
	flags   repairFlags
	applied applied.Record
	// blocked has the reason for each renewal that was skipped as a key.
	blocked sync.Map
	// unchecked is the reason why the topics could not be checked for manual changes.
	unchecked error
}

func (a commands) repair(ctx context.Context, f repairFlags) error {
	dir, err := os.MkdirTemp("", "weir-applied-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := &repairRun{run: &run{commands: a, progress: a.Console.NewProgress(), confirmed: f.Yes, verified: !f.skipVerify}, flags: f}
	p, err := r.Project()
	if err != nil {
		return err
	}
	s, err := r.Engine(p) // fetches a remote state, which shows the kind of cluster
	if err != nil {
		return err
	}
	if r.ManagedByProgram() && !r.SelectsClusterResource() {
		return r.repairDirectly(ctx, s)
	}
	if err := r.openApplied(ctx, s, dir, &drive.Repair{CertificatesOnly: f.certificates, OnBlocked: func(reason string) { r.blocked.Store(reason, nil) }}); err != nil {
		return err
	}
	if f.DryRun {
		r.stack.ReadOnly, r.stack.Options.Repair.RevertTopics = true, f.revertTopics
		return runSteps(ctx,
			r.review,
			r.resyncBefore,
			r.rebuildReplicas,
			r.refuseUnfinished,
			r.skipExpiringReverts,
			r.planRepair,
			r.refuseEdits,
			r.showPlan,
			r.warnOfReverts,
			r.noteLeftovers,
			r.offerTopicRevert,
			r.checkRenewed,
		)
	}
	r.stack.FollowUp, r.progress.FollowUp = event.ThisUp, event.ThisUp
	return a.LogEngineRun(ctx, r.stack.Stack, func(logged *drive.Stack) error {
		r.stack = r.stack.Using(logged)
		err := runSteps(ctx,
			r.review,
			r.resyncBefore,
			r.rebuildBefore,
			r.refuseUnfinished,
			r.restore,
			r.resyncAfter,
			r.clearLeftovers,
			r.rebuildReplicas,
			r.offerTopicRevert,
			r.reportUnchanged,
			r.warnDeferred,
			r.checkRenewed,
			r.checkReverted,
			r.verify,
			r.checkComplete,
			r.checkTopicsCompared,
		)
		if errors.Is(err, drive.ErrOutdated) {
			return hint.Wrap(err, "run the command again")
		}
		return err
	})
}

// restore runs the steps of ops up that plan and apply a change.
func (r *repairRun) restore(ctx context.Context) error {
	return runSteps(ctx,
		r.planRepair,
		r.refuseUnfinished,
		r.refuseEdits,
		r.warnOfReverts,
		r.noteLeftovers,
		r.confirmPlan,
		r.change,
		r.updateDescription,
		r.report,
	)
}

// reportUnchanged prints the summary if no update has changed anything.
func (r *repairRun) reportUnchanged(context.Context) error {
	if !r.summarized {
		r.summarize()
	}
	return nil
}

func (r *repairRun) review(ctx context.Context) error {
	if r.ofProgram() {
		return nil
	}
	return r.Review(ctx, r.stack)
}

// planRepair computes the plan. The preflight checks need a stack file.
func (r *repairRun) planRepair(ctx context.Context) (err error) {
	if !r.ofProgram() {
		return runSteps(ctx, r.planChanges, r.checkMachines)
	}
	defer r.progress.StartHeartbeat("checking the machines")()
	r.planned, r.changes, err = r.plan(ctx, r.stack.Stack, r.progress, false, func(drive.Event) {})
	if failed, ok := errors.AsType[*drive.EngineError](err); ok && !failed.Interrupted && !slices.ContainsFunc(failed.Messages, hint.IsLine) {
		return hint.Wrap(err, "if the program fails, renames the cluster or creates machines for it, check out its last applied version")
	}
	return err
}

// refuseUnfinished fails if the repair would undo all or a part of a later update. It also runs after the plan, which may
// have waited for that update.
func (r *repairRun) refuseUnfinished(ctx context.Context) error {
	if err := r.CheckNoRun(); err != nil {
		return err
	}
	now, err := r.stack.Applied(ctx)
	if err != nil {
		return err
	}
	partly, err := r.stack.PartlyApplied(ctx)
	switch {
	case err != nil:
		return err
	case !reflect.DeepEqual(now, r.applied):
		return drive.ErrOutdated
	case r.LastUnfinished() == "down":
		return hint.Wrap(errors.New("no changes were made: the removal of the stack is unfinished"), "to restore the cluster, run `ops up`; to continue the removal, run `ops down`")
	case r.repairedDirectly && (partly || r.LastUnfinished() == "up"):
		return hint.Wrap(errors.New("only the damaged data was repaired, because a later update is unfinished"), "finish it with `ops up`")
	case partly, r.LastUnfinished() == "up":
		return errUnfinishedUpdate
	case r.flags.certificates && r.stack.State().Attempt(false) != nil:
		return hint.Wrap(errors.New("no changes were made: an earlier run has left changes that may start services"), "finish it with `ops repair`")
	}
	return nil
}

var errUnfinishedUpdate = hint.Wrap(errors.New("no changes were made: a later update is unfinished, and a repair would undo a part of it"),
	"with that update's stack file or program, correct or revert any edit that made it fail, check the remaining steps with `ops preview`, then run `ops up` (docs/changes.md#repair-a-cluster)")

func (r *repairRun) refuseEdits(context.Context) error {
	err := checkRepairPlan(r.planned, r.flags.certificates)
	if r.ofProgram() && errors.Is(err, errUnfinishedUpdate) {
		return hint.Wrap(errors.New("no changes were made: the program or an unfinished update removes or replaces a part of the cluster"),
			"check out the program that was last applied, or review the changes with `ops preview`")
	}
	return err
}

// checkRepairPlan fails if a plan is more than a repair. The engine stores the applied configuration before it removes
// resources, so a removal belongs to an update that did not finish.
func checkRepairPlan(d plan.Document, certificatesOnly bool) error {
	for _, one := range d.Resources {
		switch {
		case one.Action == plan.Remove, one.Action == plan.Replace, one.Order.Final != "":
			return errUnfinishedUpdate
		case one.Action == plan.Create && certificatesOnly:
			return hint.Wrap(fmt.Errorf("no changes were made: %s %s is missing", one.Type, one.Name), "check the cluster with `ops doctor`")
		}
	}
	return nil
}

func (r *repairRun) warnOfReverts(context.Context) error {
	for _, revert := range manualReverts(r.planned) {
		r.Console.Warn(table.Clean(revert))
	}
	return nil
}

// manualReverts describes the steps of a repair that may undo an emergency measure, such as a revoked ACL, or hide a loss.
// The plan's summary omits them.
func manualReverts(d plan.Document) (all []string) {
	for _, one := range d.Resources {
		for _, m := range one.Machines {
			for _, s := range m.Steps {
				switch {
				case m.Machine != "" && (s.Kind == "setting" || s.Kind == "log level"): // the cluster's own steps end a rebuild
					all = append(all, fmt.Sprintf("the repair reverts a manual change on %s: %s", m.Machine, s))
				case one.Type == "User":
					all = append(all, fmt.Sprintf("the repair reverts a manual change of a user: %s", s))
				case one.Type == "Topic" && s.Action == machine.Create && one.Note == "":
					all = append(all, fmt.Sprintf("topic %s was deleted, and the repair creates it empty; if a backup covers it, restore it first (docs/backups.md)", s.Target))
				}
			}
		}
	}
	return all
}

func (r *repairRun) showPlan(ctx context.Context) error {
	defer r.noteTopics(ctx, r.planned)
	return r.commands.showPlan(r.planned, planFlags{format: app.Table})
}

// checkRenewed fails if a certificate that is due was not renewed.
func (r *repairRun) checkRenewed(context.Context) error {
	var reasons []string
	for reason := range r.blocked.Range {
		reasons = append(reasons, table.Clean(reason.(string)))
	}
	if len(reasons) == 0 {
		return nil
	}
	slices.Sort(reasons)
	r.Console.Warn(strings.Join(reasons, "\n") + "\n" + hint.Line("run `ops repair`"))
	return app.CheckError{Code: exit.Unhealthy, Found: reasons}
}

// warnIfFailed turns the error of a step into a warning, because the rest of the repair does not depend on
// it. Interruptions and lost records are still returned.
func (r *repairRun) warnIfFailed(ctx context.Context, err error, then string) error {
	if err == nil || ctx.Err() != nil || drive.IsInterrupted(err) || errors.Is(err, ui.ErrInterrupted) || errors.As(err, new(*probe.LostError)) {
		return err
	}
	r.Console.Warn(fmt.Sprintf("%v\n%s", err, then))
	return nil
}
