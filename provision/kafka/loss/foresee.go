package loss

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/health"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/storage"
	"weir/provision/rollout"
)

// foresight has the partitions that are in danger when brokers start without their data.
type assessment struct {
	lost  []loss
	later []string
	// given are partitions that start empty, as their topics are given up.
	discarded []loss
	// lag are partitions for which a broker has to wait that still has its data.
	lag health.Findings
	// missing counts the partitions of each broker that it will not find.
	missing map[int32]int
}

// loss is a partition that no broker in sync would hold any more.
type loss struct {
	cluster.Partition
	broker int32
	start  rollout.Start
	// serves says that the broker still has its data, and is at work; alone that no
	// other has a copy, be it in sync or not.
	serves, onlyReplica bool
}

func (c Check) assess(ctx context.Context, starts []rollout.Start) (assessment, error) {
	dataless, partly, err := c.findEmpty(ctx, starts)
	if err != nil || len(dataless)+len(partly) == 0 {
		return assessment{}, err
	}
	held, err := c.partitionsOnDisk(ctx, partly)
	if err != nil {
		return assessment{}, err
	}
	copied := func(id int32) bool { return held[id].Copied() }
	maps.DeleteFunc(partly, func(id int32, _ rollout.Start) bool { return copied(id) })
	maps.DeleteFunc(held, func(id int32, _ storage.Partitions) bool { return copied(id) })
	if len(dataless)+len(partly) == 0 {
		return assessment{}, nil
	}
	v, err := c.Admin.LastKnown(ctx)
	if err != nil {
		without := maps.Clone(partly)
		maps.Copy(without, dataless)
		first := slices.Min(slices.Collect(maps.Keys(without)))
		return assessment{}, &rollout.UnansweredError{Err: fmt.Errorf("broker %d would start on %s without its data, and whether others have it is not known: %w",
			first, without[first].Machine, err)}
	}
	if err := c.checkRemovedDirs(v, partly, held); err != nil {
		return assessment{}, err
	}
	for id, h := range held {
		if h.Lacks(v, id) {
			dataless[id] = partly[id]
		}
	}
	if len(dataless) == 0 {
		return assessment{}, nil
	}
	return c.assessView(v, c.Admin.ProbeLeaders(ctx, v), starts, dataless, held), nil
}

// help tells whether a broker serves the partitions for which it is in sync.
type availability int

const (
	unavailable availability = iota // it is not declared and away, or will not have its data
	starting                        // it starts with its data, or has just been started
	serves
)

// helpers says what each broker does for those that start bare. That one is registered
// says little: it may have died, and is so until its session ends.
func (c Check) availabilities(v cluster.View, leading map[int32]bool, starts []rollout.Start, dataless map[int32]rollout.Start) map[int32]availability {
	all := map[int32]availability{}
	for _, id := range c.Brokers {
		all[id] = starting
	}
	for id := range v.Brokers {
		if responds, leads := leading[id]; responds || !leads {
			all[id] = serves
		}
	}
	for _, s := range starts {
		id := c.Brokers[s.Machine]
		_, empty := dataless[id]
		switch {
		case all[id] == serves && (s.Runs || c.inherits(id)):
		case empty:
			all[id] = unavailable
		default:
			all[id] = starting
		}
	}
	return all
}

// inherits says that another machine has had the id until now.
func (c Check) inherits(id int32) bool {
	return slices.Contains(slices.Collect(maps.Values(c.Replaced)), id)
}

// best returns the most that any of these brokers does, without the broker id.
func best(avail map[int32]availability, id int32, among []int32) (highest availability) {
	for _, other := range among {
		if other != id {
			highest = max(highest, avail[other])
		}
	}
	return highest
}

// weigh is foresee on a given view; held are the partitions that brokers in bare have
// nevertheless.
func (c Check) assessView(v cluster.View, leading map[int32]bool, starts []rollout.Start, dataless map[int32]rollout.Start, held map[int32]storage.Partitions) (f assessment) {
	avail := c.availabilities(v, leading, starts, dataless)
	f.missing = map[int32]int{}
	for _, id := range slices.Sorted(maps.Keys(dataless)) {
		start, waits := dataless[id], false
		for _, p := range v.Partitions {
			if slices.Contains(p.Replicas, id) && !held[id].Stays[p.String()] && !p.OfReceipt() {
				f.missing[id]++
			}
			electable := p.Electable()
			if !slices.Contains(electable, id) || held[id].Stays[p.String()] || p.Expendable() {
				continue
			}
			onlyReplica := best(avail, id, p.Replicas) == unavailable
			switch synced := best(avail, id, electable); {
			case onlyReplica && slices.Contains(c.GivenUp, p.Topic):
				f.discarded = append(f.discarded, loss{Partition: p, broker: id, start: start, onlyReplica: true})
			case synced == serves && (avail[id] == serves || p.Leader != id && avail[p.Leader] == serves):
			case synced != unavailable: // and is to lead before this one comes
				waits = true
			case avail[id] == serves && best(avail, id, p.Replicas) == serves:
				f.lag.Add("partition "+p.String(), fmt.Sprintf("another in sync than broker %d, which starts without its data", id), "in sync %s of %s", cluster.IDs(electable), cluster.IDs(p.Replicas))
			default:
				f.lost = append(f.lost, loss{p, id, start, avail[id] == serves, onlyReplica})
			}
		}
		if waits {
			f.later = append(f.later, start.Machine)
		}
	}
	return f
}
