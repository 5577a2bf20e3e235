// Package loss detects records that would be lost if brokers started with the data that is currently on their
// disks.
package loss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/phrase"
	"weir/provision/remote"
)

// Check compares the data on the brokers' disks with the replicas that the cluster relies on.
type Check struct {
	Admin *cluster.Admin
	// Brokers holds the IDs of the declared brokers, and Disks their log directories, by machine.
	Brokers map[string]int32
	Disks   map[string]storage.Disk
	// Replaced holds the IDs of brokers that move to another machine, keyed by the old machine.
	Replaced map[string]int32
	// Elect is true in combined mode, in which a majority of the brokers must start to form a quorum. The
	// machines in BrokerOnly do not count toward it.
	Elect      bool
	BrokerOnly []string
	// AcceptDataLoss lists the topics for which the user has accepted losing the only replica.
	AcceptDataLoss []string
	// Stack is the stack name to use in suggested commands, if known.
	Stack string
	// Warn, if set, is called for partitions that will start empty.
	Warn func(machine string, findings health.Findings)
}

// MayStart returns an error that names the partitions that would lose records if the brokers started. later
// lists the machines whose brokers may start only after the others are serving.
func (c Check) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	if err := c.checkWaiting(ctx, starts); err != nil {
		return nil, err
	}
	f, err := c.assess(ctx, starts)
	if err != nil {
		return nil, err
	}
	if err := c.refuse(ctx, f.lost); err != nil {
		return nil, err
	}
	c.warnDiscarded(f.discarded)
	return f.later, c.warnEmptyDirs(ctx, starts, f.missing)
}

// warnEmptyDirs warns about brokers that will start without their partitions because their log directories are
// empty, which may mean that the wrong disk is mounted.
func (c Check) warnEmptyDirs(ctx context.Context, starts []rollout.Start, missing map[int32]int) error {
	for _, s := range starts {
		id := c.Brokers[s.Machine]
		if missing[id] == 0 || s.New || c.Warn == nil {
			continue
		}
		empty, err := c.Disks[s.Machine].Empty(ctx)
		if err != nil {
			return err
		}
		if len(empty) > 0 {
			c.Warn(s.Machine, health.Findings{{
				Subject: fmt.Sprintf("broker %d", id),
				Found: fmt.Sprintf("%s is empty, so it will be formatted, and %s will be replicated from other brokers; if a disk should be mounted there, mount it first",
					strings.Join(empty, ", "), phrase.Count(missing[id], "partition")),
			}})
		}
	}
	return nil
}

// warnDiscarded warns about the partitions that will start empty because the user accepted their loss.
func (c Check) warnDiscarded(given []loss) {
	for _, l := range given {
		if c.Warn != nil {
			c.Warn(l.start.Machine, health.Findings{{Subject: "partition " + l.String(), Found: "will start empty; the loss of its records was accepted with --accept-data-loss"}})
		}
	}
}

// MayRestart is like MayStart for a single running broker, and is called right before stopping it.
func (c Check) MayRestart(ctx context.Context, machine string) error {
	f, err := c.assess(ctx, []rollout.Start{{Machine: machine, Runs: true}})
	if err != nil || len(f.lost) > 0 {
		return errors.Join(err, c.refuse(ctx, f.lost))
	}
	if len(f.later) > 0 {
		f.lag.Add("broker on "+machine, "another in-sync broker to be serving, because this one will start without its data", "the other in-sync brokers are not serving yet")
	}
	return f.lag.Err()
}

// KeepsData reports whether a running broker will find all of its data after a restart. [Check.MayRestart] then has no
// objection. It sends no request to the cluster.
func (c Check) KeepsData(ctx context.Context, machine string) (bool, error) {
	empty, partly, err := c.startsEmpty(ctx, rollout.Start{Machine: machine, Runs: true})
	return err == nil && !empty && !partly, err
}

// findEmpty returns the starts whose broker will not find its data, because the directories are empty or the
// broker has since used another directory or machine. partly holds the JBOD brokers for which only some
// directories may be empty.
func (c Check) findEmpty(ctx context.Context, starts []rollout.Start) (dataless, partly map[int32]rollout.Start, err error) {
	empty, listPartitions, errs := make([]bool, len(starts)), make([]bool, len(starts)), make([]error, len(starts))
	var wg sync.WaitGroup
	for i, s := range starts {
		wg.Go(func() { empty[i], listPartitions[i], errs[i] = c.startsEmpty(ctx, s) })
	}
	wg.Wait()
	dataless, partly = map[int32]rollout.Start{}, map[int32]rollout.Start{}
	var others []string // machines whose broker is stopped or switches to different data
	for i, s := range starts {
		if !s.New && (empty[i] || !s.Runs) {
			others = append(others, s.Machine)
		}
		switch id := c.Brokers[s.Machine]; {
		case empty[i]:
			dataless[id] = s
		case listPartitions[i]:
			partly[id] = s
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, nil, err
	}
	return dataless, partly, c.checkRecreatedTopics(ctx, others)
}

// WithoutData returns the machines among starts whose broker will not find its data, even if its directories are
// formatted. It omits those that cannot be inspected.
func (c Check) WithoutData(ctx context.Context, starts []rollout.Start) (machines []string) {
	for _, s := range starts {
		if dataless, _, err := c.startsEmpty(ctx, s); dataless && err == nil {
			machines = append(machines, s.Machine)
		}
	}
	return machines
}

func (c Check) startsEmpty(ctx context.Context, s rollout.Start) (dataless, partly bool, err error) {
	disk, known := c.Disks[s.Machine]
	if s.New || !known {
		return s.New, false, nil
	}
	nextUsed, currentUsed, partly, err := disk.LastUsed(ctx)
	if err != nil || nextUsed == 0 || nextUsed < currentUsed {
		return true, false, err
	}
	for machine, id := range c.Replaced {
		before, known := c.Disks[machine]
		if !known || id != c.Brokers[s.Machine] {
			continue
		}
		previousUsed, _, _, err := before.LastUsed(ctx)
		if _, lost := errors.AsType[*remote.ConnectError](err); lost {
			continue // the old machine is unreachable, so only the replacement's data counts
		}
		if err != nil || nextUsed < previousUsed {
			return true, false, err
		}
	}
	return false, partly, nil
}

// partitionsOnDisk returns the partitions that are stored on the disks of the given brokers.
func (c Check) partitionsOnDisk(ctx context.Context, partly map[int32]rollout.Start) (map[int32]storage.Partitions, error) {
	all := map[int32]storage.Partitions{}
	for _, id := range slices.Sorted(maps.Keys(partly)) {
		h, err := c.Disks[partly[id].Machine].Partitions(ctx)
		if err != nil {
			return nil, err
		}
		all[id] = h
	}
	return all, nil
}

// checkRemovedDirs returns an error if a log directory is being removed while it still holds replicas that the
// cluster relies on. Canary topics are ignored, because other brokers have their records.
func (c Check) checkRemovedDirs(v cluster.View, partly map[int32]rollout.Start, held map[int32]storage.Partitions) error {
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(held)) {
		for _, dir := range slices.Sorted(maps.Keys(held[id].OnRemovedDisks)) {
			on := v.With(func(p cluster.Partition) bool {
				return held[id].KeepsUsedDisk && !p.OfReceipt() && slices.Contains(p.Replicas, id) && slices.Contains(held[id].OnRemovedDisks[dir], p.String()) && !held[id].Kept[p.String()]
			})
			if len(on) == 0 {
				continue
			}
			others := ""
			if !slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return len(p.Replicas) >= len(v.Brokers) }) {
				others = fmt.Sprintf(" or to other brokers (`ops drain %d%s`)", id, c.Option())
			}
			errs = append(errs, fmt.Errorf("broker %d on %s still has %s in log directory %.200s, which is being removed; add the directory "+
				"back to the stack file, run `ops up%[5]s`, move the replicas to the broker's other log directories "+
				"(`ops disk balance --empty %.200[4]s%[5]s`)%[6]s, then remove it again",
				id, partly[id].Machine, listPartitions(on), dir, c.Option(), others))
		}
	}
	return errors.Join(errs...)
}

// listPartitions formats a truncated list of partition names.
func listPartitions(partitions []cluster.Partition) string {
	var names []string
	for _, p := range partitions {
		names = append(names, p.String())
	}
	return phrase.List(names)
}
