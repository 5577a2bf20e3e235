package topics

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/topics/reassign"
	"weir/ops/ui/table"
	"weir/provision/runlog"
)

func (a commands) balanceDisksCommand() *cobra.Command {
	var f moveFlags
	var empty []string
	c := &cobra.Command{
		Use:   "balance",
		Short: "Spread replicas over the disks of their brokers",
		Long: `balance plans moves after which the disks (log directories) of each broker hold about as
much, shows them, asks, and has the brokers copy the replicas in batches, with a throttle. No
replica changes its broker: for that, there is ops topic reassign. Clients notice nothing: a
replica is used where it is until its copy is complete.

--empty takes all replicas from a disk, so that it can be taken out of kafka.dataDirs.

When it is interrupted, replicas that are being copied stay where they are. To continue, run the
same command.`,
		Example: `  ops topic balance --dry-run
  ops topic balance --throttle 100
  ops topic balance --empty /disk2/kafka`,
		Args: cobra.NoArgs,
	}
	k := app.ConsentFlags(c)
	format := app.OutputFlag(c)
	f.add(c, defaultThrottle, "limit of what a broker copies for it, in `MiB` a second; 0 for none", "how many replicas move at a time")
	c.Flags().StringSliceVar(&empty, "empty", nil, "take all replicas from this `directory` of each broker that has it")
	app.Selects(c.Flags(), "empty")
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.withReassignment(c.Context(), f, *format, func(logs runlog.Dir, name string, run reassign.Run) error {
			return a.balance(c.Context(), logs, name, run, empty, k, *format)
		})
	}
	return c
}

func (a commands) balance(ctx context.Context, logs runlog.Dir, name string, run reassign.Run, empty []string, k *app.Consent, f app.Format) error {
	end, err := a.begin(ctx, filepath.Dir(string(logs)), &run, k)
	if err != nil {
		return err
	}
	defer end() //nolint:errcheck // the record has already been written, so a close error is harmless
	disks, err := reassign.Disks(ctx, run.Session)
	if err != nil {
		return err
	}
	view, err := fullView(ctx, run.Session)
	if err != nil {
		return err
	}
	reassign.MarkCordoned(view, disks)
	for machine, id := range run.Session.Cluster.Kafka.Brokers {
		if _, responded := disks[id]; !responded {
			a.Console.Warn(fmt.Sprintf("broker %d on %s is not in the cluster now: its disks stay as they are", id, machine))
		}
	}
	moves, none := reassign.Balance(disks), "nothing to move: the disks of each broker hold about as much"
	if len(empty) > 0 {
		none = "nothing to move: no replica is there"
		if moves, err = reassign.Empty(disks, empty); err != nil && len(disks) < len(run.Session.Cluster.Kafka.Brokers) {
			return err // the disk may be on a broker that is down
		} else if err != nil {
			return asUsageError(err)
		}
	}
	if len(moves) == 0 {
		run.Told(none)
		return a.showStructured(f, reassign.ShowDisks(disks, moves))
	}
	d := reassign.ShowDisks(disks, moves)
	if err := a.Show(f, d, func(w io.Writer, style table.Style) error { return reassign.WriteDisks(w, d, style) }); err != nil {
		return err
	}
	if ok, err := a.Confirm(k, "move "+table.Count(len(moves), "replica")); !ok {
		return err
	}
	return a.LogRun(ctx, logs, name, func(log *runlog.Log) error {
		log.Hide(run.Session.Cluster.Secrets()...)
		defer a.Console.NewProgress().Beat("moving replicas")()
		run.Step = app.LogSteps(log)
		return run.DoDisks(ctx, moves)
	})
}
