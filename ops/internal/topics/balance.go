package topics

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/topics/movetable"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/message/phrase"
	"weir/provision/workstation/runlog"
)

// BalanceDisksCommand returns the command ops disk balance.
func BalanceDisksCommand(shared *app.App) *cobra.Command {
	a := commands{shared}
	var f moveFlags
	var empty []string
	c := &cobra.Command{
		Use:   "balance",
		Short: "Balance replicas across the log directories of each broker",
		Long: `Plan replica moves that even out disk usage across the log directories of each broker, show the
plan, prompt for confirmation, and move the replicas in throttled batches. Clients are not affected,
because each replica is served from its current directory until the copy is complete.

Replicas stay on the same broker. To move them between brokers, use ops balance.

--empty drains a log directory, so that you can remove it from kafka.dataDirs.

If the command is interrupted, replicas that are still being copied stay in their current directory.
To resume, run the same command again.`,
		Example: `  ops disk balance --dry-run
  ops disk balance --throttle 100
  ops disk balance --empty /disk2/kafka`,
		Args: cobra.NoArgs,
	}
	k := app.ConsentFlags(c)
	format := app.OutputFlag(c)
	f.add(c, reassign.DefaultThrottle, "maximum copy rate per broker", "number of replicas to move at a time")
	f.addDiskLimit(c)
	c.Flags().StringSliceVar(&empty, "empty", nil, "drain this log `directory` on every broker that has it")
	app.Selects(c.Flags(), "empty")
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.withReassignment(c.Context(), f, *format, func(run moveRun) error {
			return a.balance(c.Context(), run, empty, k, *format)
		})
	}
	return c
}

func (a commands) balance(ctx context.Context, run moveRun, empty []string, k *app.Consent, f app.Format) error {
	end, err := a.begin(ctx, &run, k)
	if err != nil {
		return err
	}
	defer end() // the record has already been written, so a close error is harmless
	disks, err := reassign.Disks(ctx, run.Session)
	if err != nil {
		return err
	}
	view, err := run.Session.FullView(ctx)
	if err != nil {
		return err
	}
	run.LimitDisks(view, disks)
	for machine, id := range run.Session.Cluster.Kafka.Brokers {
		if _, responded := disks[id]; !responded {
			a.Console.Warn(fmt.Sprintf("broker %d on %s is unavailable; skipping its log directories", id, machine))
		}
	}
	moves, none := reassign.Balance(disks), "nothing to move: the log directories of each broker are already balanced"
	if len(empty) > 0 {
		none = "nothing to move: the specified log directories contain no replicas"
		if moves, err = reassign.Empty(disks, empty); err != nil && len(disks) < len(run.Session.Cluster.Kafka.Brokers) {
			return err // the disk may be on a broker that is down
		} else if err != nil {
			return asUsageError(err)
		}
	}
	if len(moves) == 0 {
		run.OnResult(none)
		return a.showStructured(f, reassign.ShowDisks(disks, moves))
	}
	d := reassign.ShowDisks(disks, moves)
	if err := a.Show(f, d, func(w io.Writer, style table.Style) error { return movetable.WriteDisks(w, d, style) }); err != nil {
		return err
	}
	if ok, err := a.Confirm(k, "move "+phrase.Count(len(moves), "replica")); !ok {
		return err
	}
	return a.LogRun(ctx, run.logs, run.stack, func(log *runlog.Log) error {
		log.AddSecrets(run.Session.Cluster.Secrets()...)
		defer a.Console.NewProgress().StartHeartbeat("moving replicas")()
		run.Step = app.LogSteps(log)
		log.BeginMoves()
		return run.DoDisks(ctx, moves)
	})
}
