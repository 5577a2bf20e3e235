package machines

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/machines/reclaim"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

func (a commands) freeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "free [MACHINE]",
		Short: "Recover a broker, or the whole cluster, from full disks",
		Long: `A broker with a full disk cannot start, so it never applies a lower retention.

With a machine, the command repairs one broker of a cluster that still works. Reduce the retention
of a large topic first, and wait until the other brokers have deleted its old segments. The command
then deletes the replicas that are larger than their leaders, starts the broker, and waits until it
has replicated them again. It deletes a replica only if another in-sync replica responds and has all
its committed records, and checks that again after the broker has stopped. It never deletes the last
copy of a partition or the KRaft metadata log. It also lists the broker's stray directories, and deletes
those whose topic was deleted or whose records the leader has. That restarts no running broker.

Without a machine, it recovers a cluster that full disks have left without a controller or with
offline partitions. It lists the largest topics. With --topic and --keep, it shows the offsets that
each partition loses, stops the affected brokers, releases the reserve of kafka.diskReserve, and
deletes those records from the disks. It then starts the brokers and restores the reserve. Confirm
the deletion by typing the topic's name, or with --yes-delete-data; --yes is not enough. Stop the
topic's consumers first. At the end, it prints a reset for each group that is behind the cut.

It deletes nothing if a disk would be full again. You can interrupt it at any time. Run it again to
continue, or run ops repair to start the brokers.`,
		Example: `  ops disk free db-3 --dry-run
  ops disk free db-3
  ops disk free                                     # all disks are full: list the largest topics
  ops disk free --topic logs --keep 20g --dry-run`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteMachine,
	}
	consent := app.ConsentFlags(c)
	var f clusterFlags
	f.add(c, consent)
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return a.freeCluster(c.Context(), f, consent)
		case f != clusterFlags{}:
			return exit.Usage(errors.New("--topic, --keep and --reserve-only apply to the whole cluster, and cannot be combined with a machine"))
		}
		return a.free(c.Context(), args[0], consent)
	}
	return c
}

func (a commands) free(ctx context.Context, name string, consent *app.Consent) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	m, err := brokerMachine(s, name)
	if err != nil {
		return exit.Usage(err)
	}
	if err := s.RequireFeature(opsconn.AdminFeatures); err != nil {
		return err
	}
	if err := a.Unfinished(ctx, s).Check(procedure.DiskRepair); err != nil {
		return err
	}
	gates, err := rollcmd.NewBrokers(s, true, func(machine string, found health.Findings) { a.Console.Warn(machine + ": " + found.Err().Error()) })
	if err != nil {
		return err
	}
	defer gates.Close()
	b := reclaim.Broker{Session: s, Gates: gates, Machine: name}
	plan, err := b.Prepare(ctx)
	if err != nil {
		return err
	}
	if plan.Running && len(plan.Deletions()) == 0 && b.Rebuilding(ctx) {
		return a.resumeRebuild(ctx, b, m, consent)
	}
	if yes, err := a.confirmFree(name, plan, consent); !yes {
		return err
	}
	return a.changeMachine(ctx, s, m, func(ctx context.Context, log *runlog.Log) error {
		return a.runFree(ctx, b, plan, log)
	})
}

func brokerMachine(s *opsconn.Session, name string) (inventory.Machine, error) {
	m, err := s.Cluster.Machine(name)
	if _, known := s.BrokerDisks()[name]; err == nil && !known {
		err = hint.Wrap(fmt.Errorf("machine %s has no broker, so it has no replicas to delete", name), "enlarge its disk (docs/data.md#a-full-disk)")
	}
	return m, err
}

// confirmFree shows the plan, and reports whether to carry it out.
func (a commands) confirmFree(name string, plan reclaim.Plan, consent *app.Consent) (bool, error) {
	if err := errors.Join(reclaim.Write(a.Console.Out, plan, a.Console.OutStyle), plan.Check()); err != nil {
		return false, err
	}
	if len(plan.Deletions())+len(plan.StrayDeletions()) == 0 {
		if a.Println("no replica on " + name + " needs to be deleted"); !plan.Running {
			a.Println(hint.Line("run `ops repair` to start the broker"))
		}
		return false, nil
	}
	if single := plan.SingleCopies(); len(single) > 0 {
		a.Console.Warn("until the broker has caught up, only one other in-sync replica has the records of " + phrase.List(single))
	}
	var deleted []string
	if replicas := plan.Deletions(); len(replicas) > 0 {
		deleted = append(deleted, phrase.Count(len(replicas), "replica"))
	}
	if strays := plan.StrayDeletions(); len(strays) > 0 {
		deleted = append(deleted, strays.String())
	}
	what := "delete " + strings.Join(deleted, " and ") + " on " + name
	if plan.Restarts() {
		what += " and restart its broker"
	}
	return a.Confirm(consent, what)
}

func (a commands) runFree(ctx context.Context, b reclaim.Broker, plan reclaim.Plan, log *runlog.Log) error {
	progress := a.Console.NewProgress()
	defer progress.StartHeartbeat("checking the replicas")()
	f := newFleet(a.App)
	err := b.Run(ctx, f, plan, fleet.Pacing{}, observe(a.App, progress, nil, log))
	for _, failed := range runlog.Failures(err) {
		log.Write(runlog.Entry{Failure: &failed})
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return hint.Wrap(errors.New("the repair was interrupted, and the broker may be stopped"), "to continue, rerun `ops disk free %s`", b.Machine)
	case err != nil:
		return hint.Wrap(err, "check the cluster with `ops doctor`, then rerun `ops disk free %s`", b.Machine)
	case !plan.Restarts():
		a.Println("deleted " + plan.StrayDeletions().String() + " on " + b.Machine)
		return nil
	}
	a.Println("the broker on " + b.Machine + " is running and in sync")
	return nil
}
