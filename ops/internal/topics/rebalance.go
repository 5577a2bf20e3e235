package topics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/topics/reassign"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/phrase"
	"weir/provision/runlog"
)

func (a commands) balanceCommand() *cobra.Command {
	var f moveFlags
	c := &cobra.Command{
		Use:   "balance [TOPIC...]",
		Short: "Rebalance partitions across the brokers",
		Long: `Plan a reassignment that evens out disk usage across the brokers while copying as little data as
possible. Show each broker's usage before and after, prompt for confirmation, and move the replicas
in throttled batches. Finally, balance partition leadership.

The plan never reduces a partition's replica count, puts more of its replicas in one rack, or
spreads a topic less evenly. If no topics are given, all topics may move, including internal ones.

When brokers are added, ops up offers to rebalance; kafka.balance in the stack file controls this.
To balance the log directories within each broker, use ops topic balance.

If the command is interrupted, completed moves are kept. To resume, run the same command again.`,
		Example: `  ops balance --dry-run
  ops balance --throttle 100`,
		ValidArgsFunction: a.completeTopics,
		Args:              app.AtLeast(0),
	}
	k := app.ConsentFlags(c)
	format := app.OutputFlag(c)
	f.add(c, quietThrottle, "maximum replication rate per broker, in `MiB` per second (0 for unlimited)", "number of partitions to move at a time")
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withReassignment(c.Context(), f, *format, func(logs runlog.Dir, name string, run reassign.Run) error {
			end, err := a.begin(c.Context(), filepath.Dir(string(logs)), &run, k)
			if err != nil {
				return err
			}
			defer end() // the record has already been written, so a close error is harmless
			moves, d, err := a.planRebalance(c.Context(), run, reassign.RebalanceOptions{Topics: args})
			if err != nil {
				return asUsageError(err)
			}
			if len(moves) == 0 {
				run.OnResult("nothing to move: disk usage is already balanced across the brokers")
				a.showWarnings(d)
				return a.showStructured(*format, d)
			}
			if err := a.Show(*format, d, func(w io.Writer, style table.Style) error { return reassign.WriteRebalance(w, d, run.Rate, style) }); err != nil {
				return err
			}
			a.showWarnings(d)
			a.AnnounceReceipt(run.Session.Cluster.Kafka)
			if ok, err := a.Confirm(k, "move "+phrase.Count(len(moves), "partition")); !ok {
				return err
			}
			return a.LogRun(c.Context(), logs, name, func(log *runlog.Log) error {
				log.AddSecrets(run.Session.Cluster.Secrets()...)
				return a.move(c.Context(), run, moves, nil, log)
			})
		})
	}
	return c
}

// planRebalance plans the moves that balance disk usage across brokers.
func (a commands) planRebalance(ctx context.Context, run reassign.Run, w reassign.RebalanceOptions) (moves []reassign.Move, d reassign.Document, err error) {
	view, err := fullView(ctx, run.Session)
	if err != nil {
		return nil, d, err
	}
	return levelView(ctx, run, view, w)
}

func levelView(ctx context.Context, run reassign.Run, view cluster.View, w reassign.RebalanceOptions) ([]reassign.Move, reassign.Document, error) {
	sizes, _ := topic.Sizes(ctx, run.Session, view.Brokers) // planning fails if a broker's sizes are missing
	reassign.MarkCordoned(view, sizes)
	w.Declared = slices.Collect(maps.Values(run.Session.Cluster.Kafka.Brokers))
	moves, err := reassign.Rebalance(view, sizes, w)
	return moves, showPlan(view, moves, sizes, w.Remove), err
}

// ConfirmFunc decides whether to execute the moves that Rebalance or Drain has planned. rate is the throttle in
// bytes per second.
type ConfirmFunc func(d reassign.Document, rate int64) (bool, error)

// PreviewRebalance plans the moves to brokers that are yet to join, given as their racks by id. It assumes disks of average size.
func PreviewRebalance(ctx context.Context, a *app.App, joining map[int32]string) (d reassign.Document, rate int64, err error) {
	c, bounds := commands{a}, defaultMoveFlags(quietThrottle)
	err = c.withReassignment(ctx, bounds, app.Table, func(_ runlog.Dir, _ string, run reassign.Run) error {
		view, err := fullView(ctx, run.Session)
		if err != nil {
			return err
		}
		sizes, _ := topic.Sizes(ctx, run.Session, view.Brokers) // planning fails if a broker's sizes are missing
		disk := topic.Dir{}
		for _, one := range sizes {
			for _, dir := range one.Dirs {
				disk.TotalBytes += dir.TotalBytes / int64(len(sizes))
			}
		}
		disk.UsableBytes = disk.TotalBytes
		for id, rack := range joining {
			view.SetRack(id, rack)
			view.Brokers[id], sizes[id] = "", topic.Disk{Dirs: []topic.Dir{disk}}
		}
		reassign.MarkCordoned(view, sizes)
		moves, err := reassign.Rebalance(view, sizes, reassign.RebalanceOptions{To: slices.Collect(maps.Keys(joining))})
		d, rate = reassign.Show(view, moves, sizes), run.Rate
		return err
	})
	return d, rate, err
}

// Rebalance moves replicas onto newly joined brokers, if confirm approves. Its steps are logged as part of the
// current run.
func Rebalance(ctx context.Context, a *app.App, joined []int32, confirm ConfirmFunc) error {
	return planAndMove(ctx, a, nil, confirm, func(c commands, run reassign.Run) ([]reassign.Move, reassign.Document, error) {
		return c.planRebalance(ctx, run, reassign.RebalanceOptions{To: joined})
	})
}

// Drain moves all replicas off the brokers that are being removed, if confirm approves. Its steps are logged as
// part of the current run.
func Drain(ctx context.Context, a *app.App, leaving []int32, confirm ConfirmFunc) error {
	return planAndMove(ctx, a, leaving, confirm, func(c commands, run reassign.Run) ([]reassign.Move, reassign.Document, error) {
		view, err := fullView(ctx, run.Session)
		if err != nil {
			return nil, reassign.Document{}, err
		}
		return planDrain(ctx, run, view, leaving)
	})
}

// PreviewDrain returns the plan that Empty would carry out, and its throttle in bytes per second. It changes nothing.
func PreviewDrain(ctx context.Context, a *app.App, leaving []int32) (d reassign.Document, rate int64, err error) {
	err = commands{a}.withReassignment(ctx, defaultMoveFlags(quietThrottle), app.Table, func(_ runlog.Dir, _ string, run reassign.Run) error {
		view, err := fullView(ctx, run.Session)
		if err != nil {
			return err
		}
		rate = run.Rate
		_, d, err = planDrain(ctx, run, view, leaving)
		return err
	})
	return d, rate, err
}

// planDrain plans the moves that take all replicas off the leaving brokers, by the free space of the others.
func planDrain(ctx context.Context, run reassign.Run, view cluster.View, leaving []int32) ([]reassign.Move, reassign.Document, error) {
	k := run.Session.Cluster.Kafka
	wish := reassign.Request{Remove: stillKnown(view, leaving), Kafka: kafka.VersionOrDefault(k.Version), Declared: slices.Collect(maps.Values(k.Brokers))}
	if wish.Drained(view) {
		return nil, reassign.Document{}, nil
	}
	if _, err := reassign.Plan(view, wish); err != nil { // it explains why the brokers cannot leave
		return nil, reassign.Document{}, err
	}
	return levelView(ctx, run, view, reassign.RebalanceOptions{Remove: leaving})
}

// planAndMove plans moves and executes them if confirm approves. emptied lists the brokers that are being
// drained.
func planAndMove(ctx context.Context, a *app.App, emptied []int32, confirm ConfirmFunc, plan func(commands, reassign.Run) ([]reassign.Move, reassign.Document, error)) error {
	c, bounds := commands{a}, defaultMoveFlags(quietThrottle)
	return c.withReassignment(ctx, bounds, app.Table, func(logs runlog.Dir, _ string, run reassign.Run) error {
		run.Drain = emptied
		end, err := c.begin(ctx, filepath.Dir(string(logs)), &run, nil) // also cleans up after an earlier run
		if err != nil {
			return err
		}
		defer end() // the record has already been written, so a close error is harmless
		moves, d, err := plan(c, run)
		if err != nil || len(moves) == 0 {
			return err
		}
		if yes, err := confirm(d, run.Rate); err != nil || !yes {
			return err
		}
		var remaining planner
		if len(emptied) > 0 {
			remaining = func(ctx context.Context, view cluster.View) ([]reassign.Move, error) {
				moves, _, err := planDrain(ctx, run, view, emptied)
				return moves, err
			}
		}
		if err := c.move(ctx, run, moves, remaining, a.Log()); err != nil {
			return fmt.Errorf("move replicas: %w", err)
		}
		return nil
	})
}

// CleanUpReassignment removes the leftovers of a killed reassignment, such as throttles, if no reassignment is
// in progress.
func CleanUpReassignment(ctx context.Context, a *app.App) error {
	logs, _, err := a.RunLogs()
	if err != nil {
		return err
	}
	dir := filepath.Dir(string(logs))
	if !reassign.HasRecord(dir) {
		return nil
	}
	c, bounds := commands{a}, defaultMoveFlags(quietThrottle)
	return c.withReassignment(ctx, bounds, app.Table, func(_ runlog.Dir, _ string, run reassign.Run) error {
		log, left, err := reassign.OpenLog(dir)
		if _, busy := errors.AsType[*reassign.BusyError](err); busy {
			return nil // another run is still using the record
		}
		if err != nil {
			return err
		}
		run.Log = log
		return errors.Join(run.ResumeIfIdle(ctx, left), log.Close())
	})
}
