package loss

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// assessment describes the partitions that are at risk if brokers start without their data.
type assessment struct {
	lost  []loss
	later []string
	// discarded lists the partitions that start empty because the user accepted the loss of their topics.
	discarded []loss
	// lag lists the partitions whose other replicas must catch up before a broker that still has its data can
	// restart.
	lag health.Findings
	// missing counts, for each broker, the assigned partitions that it will not find on disk.
	missing map[int32]int
}

// loss is a partition that no in-sync broker would hold anymore.
type loss struct {
	cluster.Partition
	broker int32
	start  rollout.Start
	// serves is true if the broker is running and still has its data. onlyReplica is true if no other broker
	// has a replica, in sync or not.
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
		return assessment{}, &rollout.QueryError{Err: fmt.Errorf("broker %d would start on %s without its data, and the other replicas could not be checked: %w",
			first, without[first].Machine, err)}
	}
	if err := c.checkRemovedDirs(v, partly, held); err != nil {
		return assessment{}, err
	}
	if err := c.checkFit(ctx, v, dataless, partly); err != nil {
		return assessment{}, err
	}
	for id, h := range held {
		if h.MissesElectable(v, id) {
			dataless[id] = partly[id]
		}
	}
	if len(dataless) == 0 {
		return assessment{}, nil
	}
	return c.assessView(v, c.Admin.ProbeLeaders(ctx, v), starts, dataless, held), nil
}

// availability describes whether a broker can serve the partitions for which it is in sync.
type availability int

const (
	unavailable availability = iota // undeclared and down, or about to start without its data
	starting                        // about to start with its data, or just started
	serves
)

// availabilities returns each broker's availability as a source for the brokers that start without data. Being
// registered is not enough, because a dead broker stays registered until its session expires.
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

// inherits reports whether the broker ID is moving over from another machine.
func (c Check) inherits(id int32) bool {
	return slices.Contains(slices.Collect(maps.Values(c.Replaced)), id)
}

// best returns the highest availability among the given brokers, excluding broker id.
func best(avail map[int32]availability, id int32, among []int32) (highest availability) {
	for _, other := range among {
		if other != id {
			highest = max(highest, avail[other])
		}
	}
	return highest
}

// assessView is the part of assess that works on a given view. held lists the partitions that the brokers in
// dataless still have on disk.
func (c Check) assessView(v cluster.View, leading map[int32]bool, starts []rollout.Start, dataless map[int32]rollout.Start, held map[int32]storage.Partitions) (f assessment) {
	avail := c.availabilities(v, leading, starts, dataless)
	f.missing = map[int32]int{}
	for _, id := range slices.Sorted(maps.Keys(dataless)) {
		start, waits := dataless[id], false
		for _, p := range v.Partitions {
			if slices.Contains(p.Replicas, id) && !held[id].Kept[p.String()] && !p.OfReceipt() {
				f.missing[id]++
			}
			electable := p.Electable()
			if !slices.Contains(electable, id) || held[id].Kept[p.String()] || p.Expendable() {
				continue
			}
			onlyReplica := best(avail, id, p.Replicas) == unavailable
			switch synced := best(avail, id, electable); {
			case onlyReplica && slices.Contains(c.AcceptDataLoss, p.Topic):
				f.discarded = append(f.discarded, loss{Partition: p, broker: id, start: start, onlyReplica: true})
			case synced == serves && (avail[id] == serves || p.Leader != id && avail[p.Leader] == serves):
			case synced != unavailable: // another replica must become leader before this broker starts
				waits = true
			case avail[id] == serves && best(avail, id, p.Replicas) == serves:
				f.lag.Add("partition "+p.String(), fmt.Sprintf("an in-sync replica other than broker %d, which will start without its data", id), "ISR %s, replicas %s", cluster.IDs(electable), cluster.IDs(p.Replicas))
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
