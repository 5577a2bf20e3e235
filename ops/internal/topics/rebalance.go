package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"weir/ops/internal/app"
	"weir/ops/internal/topics/reassign"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/topics/traffic"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/workstation/runlog"
)

// planRebalance plans the moves that balance the brokers, by traffic too if sample is not zero.
func (a commands) planRebalance(ctx context.Context, run reassign.Run, w reassign.RebalanceOptions, sample time.Duration) (d reassign.Document, err error) {
	view, err := a.sampledView(ctx, run, &w, sample)
	if err != nil {
		return d, err
	}
	if d, err = levelView(ctx, run, view, w); err != nil {
		return d, asUsageError(err)
	}
	d.Basis = reassign.BasisOf(view)
	return d, nil
}

// sampledView samples the traffic into w, unless duration is zero, and returns the view after the sample.
func (a commands) sampledView(ctx context.Context, run reassign.Run, w *reassign.RebalanceOptions, duration time.Duration) (cluster.View, error) {
	if duration == 0 {
		return fullView(ctx, run.Session)
	}
	end := a.Console.NewProgress().StartHeartbeat("sampling the traffic for " + duration.String())
	sample, err := traffic.Measure(ctx, run.Session, duration)
	if end(); err != nil {
		return cluster.View{}, fmt.Errorf("sample the traffic: %w", err)
	}
	w.Traffic = &sample
	for _, t := range run.Session.Cluster.Topics {
		w.DeclaredTopics = append(w.DeclaredTopics, t.Name)
	}
	return fullView(ctx, run.Session)
}

func levelView(ctx context.Context, run reassign.Run, view cluster.View, w reassign.RebalanceOptions) (reassign.Document, error) {
	sizes, _ := topic.Sizes(ctx, run.Session, view.Brokers) // planning fails if a broker's sizes are missing
	reassign.MarkCordoned(view, sizes)
	w.Declared = slices.Collect(maps.Values(run.Session.Cluster.Kafka.Brokers))
	return reassign.Rebalance(view, sizes, w)
}

// ConfirmFunc decides whether to execute the moves that Rebalance or Drain has planned. rate is the throttle in
// bytes per second.
type ConfirmFunc func(d reassign.Document, rate int64) (bool, error)

// PreviewRebalance plans the moves to brokers that are yet to join, given as their racks by id. It assumes disks of average size.
// Here and below, sample is how long the traffic is sampled; zero ignores it.
func PreviewRebalance(ctx context.Context, a *app.App, joining map[int32]string, sample time.Duration) (d reassign.Document, rate int64, err error) {
	c, bounds := commands{a}, defaultMoveFlags(quietThrottle)
	err = c.withReassignment(ctx, bounds, app.Table, func(_ runlog.Dir, _ string, run reassign.Run) error {
		w := reassign.RebalanceOptions{To: slices.Collect(maps.Keys(joining))}
		view, err := c.sampledView(ctx, run, &w, sample)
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
		rate = run.Rate
		d, err = reassign.Rebalance(view, sizes, w)
		return err
	})
	return d, rate, err
}

// Rebalance moves replicas onto newly joined brokers, if confirm approves. Its steps are logged as part of the
// current run.
func Rebalance(ctx context.Context, a *app.App, joined []int32, sample time.Duration, confirm ConfirmFunc) error {
	return planAndMove(ctx, a, nil, confirm, func(run reassign.Run) (reassign.Document, planner, error) {
		d, err := commands{a}.planRebalance(ctx, run, reassign.RebalanceOptions{To: joined}, sample)
		return d, nil, err
	})
}

// Drain moves all replicas off the brokers that are being removed, if confirm approves. Its steps are logged as
// part of the current run.
func Drain(ctx context.Context, a *app.App, leaving []int32, sample time.Duration, confirm ConfirmFunc) error {
	return planAndMove(ctx, a, leaving, confirm, func(run reassign.Run) (reassign.Document, planner, error) {
		return commands{a}.planDrain(ctx, run, leaving, sample)
	})
}

// PreviewDrain returns the plan that Empty would carry out, and its throttle in bytes per second. It changes nothing.
func PreviewDrain(ctx context.Context, a *app.App, leaving []int32, sample time.Duration) (d reassign.Document, rate int64, err error) {
	err = commands{a}.withReassignment(ctx, defaultMoveFlags(quietThrottle), app.Table, func(_ runlog.Dir, _ string, run reassign.Run) error {
		rate = run.Rate
		d, _, err = commands{a}.planDrain(ctx, run, leaving, sample)
		return err
	})
	return d, rate, err
}

// planDrain plans a drain, and returns the planner for the partitions that appear during it, which uses the same sample.
func (a commands) planDrain(ctx context.Context, run reassign.Run, leaving []int32, sample time.Duration) (reassign.Document, planner, error) {
	w := reassign.RebalanceOptions{Remove: leaving}
	view, err := a.sampledView(ctx, run, &w, sample)
	if err != nil {
		return reassign.Document{}, nil, err
	}
	d, err := drainView(ctx, run, view, w)
	return d, func(ctx context.Context, view cluster.View) ([]reassign.Move, error) {
		d, err := drainView(ctx, run, view, w)
		return d.Moves, err
	}, err
}

// drainView plans the moves that take all replicas off the leaving brokers, by the free space of the others.
func drainView(ctx context.Context, run reassign.Run, view cluster.View, w reassign.RebalanceOptions) (reassign.Document, error) {
	k := run.Session.Cluster.Kafka
	wish := reassign.Request{Remove: stillKnown(view, w.Remove), Kafka: kafka.VersionOrDefault(k.Version), Declared: slices.Collect(maps.Values(k.Brokers))}
	if wish.Drained(view) {
		return reassign.Document{}, nil
	}
	if _, err := reassign.Plan(view, wish); err != nil { // it explains why the brokers cannot leave
		return reassign.Document{}, err
	}
	return levelView(ctx, run, view, w)
}

// planAndMove plans moves and executes them if confirm approves. emptied lists the brokers that are being
// drained.
func planAndMove(ctx context.Context, a *app.App, emptied []int32, confirm ConfirmFunc, plan func(reassign.Run) (reassign.Document, planner, error)) error {
	c, bounds := commands{a}, defaultMoveFlags(quietThrottle)
	return c.withReassignment(ctx, bounds, app.Table, func(logs runlog.Dir, _ string, run reassign.Run) error {
		run.Drain = emptied
		end, err := c.begin(ctx, filepath.Dir(string(logs)), &run, nil) // also cleans up after an earlier run
		if err != nil {
			return err
		}
		defer end() // the record has already been written, so a close error is harmless
		d, remaining, err := plan(run)
		if err != nil || len(d.Moves) == 0 {
			return err
		}
		if yes, err := confirm(d, run.Rate); err != nil || !yes {
			return err
		}
		if err := c.movePhases(ctx, run, d, remaining, a.Log()); err != nil {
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
