package loss

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/startcheck"
	"weir/provision/machine/unit"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// waiter is a broker that its start check holds back, because it could lead with incomplete replicas.
type waiter struct {
	machine string
	startcheck.Wait
}

func (w waiter) describe() string {
	var ranges []string
	for _, r := range w.Replicas {
		ranges = append(ranges, r.String())
	}
	return phrase.List(ranges)
}

// waiters returns the waiting brokers among starts, beginning with the one that is missing the fewest records.
func (c Check) waiters(ctx context.Context, starts []rollout.Start) (all []waiter, _ error) {
	for _, s := range starts {
		disk, known := c.Disks[s.Machine]
		if !s.Waiting || !known {
			continue
		}
		w, err := startcheck.ReadWait(ctx, disk.Machine)
		if err != nil {
			return nil, err
		}
		if len(w.Replicas) > 0 {
			all = append(all, waiter{s.Machine, w})
		}
	}
	slices.SortStableFunc(all, func(a, b waiter) int { return cmp.Compare(a.Records(), b.Records()) })
	return all, nil
}

func (c Check) accepts(w waiter) bool {
	return !slices.ContainsFunc(w.Topics(), func(topic string) bool { return !slices.Contains(c.AcceptDataLoss, topic) })
}

// checkWaiting returns an error if only the loss of records can end the brokers' waits. Any other wait ends on the machine, once
// the brokers that the change starts have taken over.
func (c Check) checkWaiting(ctx context.Context, starts []rollout.Start) error {
	all, err := c.waiters(ctx, starts)
	if err != nil || len(all) == 0 {
		return err
	}
	for _, s := range starts {
		if !s.Runs && !s.Waiting && !s.New {
			return nil
		}
	}
	mayEnd := func(w waiter) bool { return w.Bounded || c.accepts(w) || !w.Stuck && len(all) < len(c.Brokers) }
	if slices.ContainsFunc(all, mayEnd) {
		return nil
	}
	w, restore := all[0], "start the other replicas or restore these files"
	if copies := c.copiesFor(ctx, w, all[1:]); len(copies) > 0 {
		restore = "copy " + phrase.List(copies) + " to " + w.machine + " first, because its start would erase those replicas"
	}
	return backoff.Permanent(hint.Wrap(
		fmt.Errorf("broker %d on %s is waiting, and starting it can lose %s: %s", c.Brokers[w.machine], w.machine, phrase.Count(w.Records(), "committed record"), w.describe()),
		"%s (%s#end-a-wait); otherwise, accept the loss with `ops up --accept-data-loss %s%s`",
		restore, startcheck.Manual, strings.Join(unique(slices.Concat(c.AcceptDataLoss, w.Topics())), ","), c.Option()))
}

// copiesFor names, for each of w's incomplete replicas, the other waiting broker that has the most committed records, if it has more than w.
func (c Check) copiesFor(ctx context.Context, w waiter, others []waiter) (copies []string) {
	ends := parallel.Map(others, func(other waiter) map[string]int64 {
		ends, err := c.Disks[other.machine].HighWatermarks(ctx)
		if err != nil { // the advice then names no copy on that machine
			return nil
		}
		for _, r := range other.Replicas {
			ends[r.Name()] = r.End
		}
		return ends
	})
	for _, r := range w.Replicas {
		best, source := r.End, ""
		for i, other := range others {
			if end := ends[i][r.Name()]; end > best {
				best, source = end, other.machine
			}
		}
		if source != "" {
			copies = append(copies, r.Name()+" from "+source)
		}
	}
	return copies
}

// OverrideAccepted lets one of the waiting brokers on the machines start, if the user has accepted the loss for all its topics.
func (c Check) OverrideAccepted(ctx context.Context, machines []string) error {
	if len(c.AcceptDataLoss) == 0 {
		return nil
	}
	var starts []rollout.Start
	for _, name := range machines {
		if disk, known := c.Disks[name]; known {
			is, err := unit.Inspect(ctx, disk.Machine, kafka.Unit)
			if err != nil {
				return err
			}
			starts = append(starts, rollout.Start{Machine: name, Waiting: is.Sub == unit.StartCheck})
		}
	}
	all, err := c.waiters(ctx, starts)
	i := slices.IndexFunc(all, c.accepts) // once it leads, the others start without a further loss
	if err != nil || i < 0 {
		return err
	}
	if c.Warn != nil {
		c.Warn(all[i].machine, health.Findings{{Subject: "the loss was accepted with --accept-data-loss", Found: "the broker starts without " + all[i].describe()}})
	}
	return startcheck.Override(ctx, c.Disks[all[i].machine].Machine, kafka.Unit)
}
