package loss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// staleThreshold is the age difference, in seconds, that distinguishes stale data from the data of brokers that
// failed together. Brokers checkpoint their high watermarks every 5 s, so the latter differ by much less.
const staleThreshold storage.Used = 60

// AfterOthers adds to later the brokers whose data is older than their peers', for example after a power outage
// from which one machine came back with an old copy of its disk. Kafka may still consider such a broker in
// sync, and would truncate the other replicas if it became leader.
func (c Check) AfterOthers(ctx context.Context, starts []rollout.Start, later []string) ([]string, error) {
	old := c.outdatedStarts(ctx, starts)
	if len(old) == 0 {
		return later, nil
	}
	v, err := c.Admin.LastKnown(ctx)
	if ctx.Err() != nil {
		return nil, &rollout.QueryError{Err: err}
	}
	viewFailed := err != nil // no broker responded, or the controllers have no quorum
	if err := c.checkStaleLeaders(ctx, v, old); err != nil {
		return nil, backoff.Permanent(err)
	}
	waiting := unique(slices.Concat(later, c.mustWaitForLeader(v, c.Admin.ProbeLeaders(ctx, v), starts, old)))
	if viewFailed {
		waiting = later
		for _, s := range old {
			waiting = append(waiting, s.Machine)
		}
		waiting = unique(waiting)
	}
	if c.Elect && !c.hasMajorityWithout(waiting) {
		return later, nil // too few controllers would start to elect a leader
	}
	return waiting, nil
}

// hasMajorityWithout reports whether most combined-mode brokers are on other machines than the given ones.
func (c Check) hasMajorityWithout(machines []string) bool {
	voters, others := 0, 0
	for machine := range c.Brokers {
		if slices.Contains(c.BrokerOnly, machine) {
			continue
		}
		if voters++; !slices.Contains(machines, machine) {
			others++
		}
	}
	return others > voters/2
}

// checkStaleLeaders returns an error if a broker with stale data is the only electable replica of a partition,
// while another replica extends beyond its high watermark. When all brokers fail, Kafka removes them from the
// ISR one at a time, and the last one left may be the broker with the stale disk.
func (c Check) checkStaleLeaders(ctx context.Context, v cluster.View, old map[int32]rollout.Start) error {
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(old)) {
		soleCandidate := v.With(func(p cluster.Partition) bool {
			return (p.Offline() || p.Leader == id) && slices.Equal(p.Electable(), []int32{id})
		})
		if len(soleCandidate) == 0 {
			continue
		}
		machine := old[id].Machine
		marks, err := c.Disks[machine].HighWatermarks(ctx)
		if err != nil {
			return err
		}
		held, _ := c.Admin.ReplicaLogs(ctx, soleCandidate)
		errs = append(errs, c.staleLeaderError(id, machine, soleCandidate, marks, held))
	}
	return errors.Join(errs...)
}

// staleLeaderError returns an error that names the partitions for which another replica extends beyond the
// stale broker's high watermark, or nil if there are none.
func (c Check) staleLeaderError(id int32, machine string, soleCandidate []cluster.Partition, marks map[string]int64, held map[string]map[int32]cluster.Copy) error {
	var more, topics []string
	for _, p := range soleCandidate {
		copies := held[p.String()]
		fullest := p.Fullest(copies)
		if fullest < 0 || copies[fullest].End <= marks[p.String()] {
			continue
		}
		topics = append(topics, p.Topic)
		more = append(more, fmt.Sprintf("%s (high watermark %d, but broker %d is at offset %d)", p, marks[p.String()], fullest, copies[fullest].End))
	}
	if len(more) == 0 {
		return nil
	}
	return fmt.Errorf("broker %d would start on %s with stale data and become the leader of %s; mount its most recent "+
		"disk, or elect another replica with `ops topic elect --unclean %s%s`, then try again",
		id, machine, phrase.List(more), strings.Join(unique(topics), " "), c.Option())
}

// outdatedStarts returns the starts of brokers whose data was last used long before their peers' data.
func (c Check) outdatedStarts(ctx context.Context, starts []rollout.Start) map[int32]rollout.Start {
	stopped := slices.DeleteFunc(slices.Clone(starts), func(s rollout.Start) bool { return s.Runs || s.New })
	if len(stopped) == 0 {
		return nil
	}
	used, old := c.lastUsed(ctx), map[int32]rollout.Start{}
	newest := slices.Max(append(slices.Collect(maps.Values(used)), 0))
	for _, s := range stopped {
		if at := used[s.Machine]; at > 0 && at < newest-staleThreshold {
			old[c.Brokers[s.Machine]] = s
		}
	}
	return old
}

// lastUsed returns when each declared broker's data was last used. Unreachable machines are omitted.
func (c Check) lastUsed(ctx context.Context) map[string]storage.Used {
	var mu sync.Mutex
	var wg sync.WaitGroup
	all := map[string]storage.Used{}
	for machine := range c.Brokers {
		disk, known := c.Disks[machine]
		if !known {
			continue
		}
		wg.Go(func() {
			if at, _, _, err := disk.LastUsed(ctx); err == nil {
				mu.Lock()
				defer mu.Unlock()
				all[machine] = at
			}
		})
	}
	wg.Wait()
	return all
}

// mustWaitForLeader returns the machines of stale brokers that are electable for a partition which another
// replica could lead but does not lead yet.
func (c Check) mustWaitForLeader(v cluster.View, leading map[int32]bool, starts []rollout.Start, old map[int32]rollout.Start) (machines []string) {
	avail := c.availabilities(v, leading, starts, old)
	for id, start := range old {
		if slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool {
			electable := p.Electable()
			return slices.Contains(electable, id) && best(avail, id, electable) != unavailable && (p.Leader == id || avail[p.Leader] != serves)
		}) {
			machines = append(machines, start.Machine)
		}
	}
	return machines
}

// checkRecreatedTopics returns an error if a broker on these machines has, or would start with, replicas of a
// topic that was since deleted and recreated under the same name. A ZooKeeper-mode broker never gets such a
// replica in sync. A KRaft broker moves it aside by itself.
func (c Check) checkRecreatedTopics(ctx context.Context, machines []string) error {
	if len(machines) == 0 || c.Admin.Version().UsesKRaft() || !c.Admin.Version().Features.Has(kafka.AdminProtocol) {
		return nil
	}
	held, errs := parallel.Try(machines, func(name string) (map[string]string, error) {
		if d, known := c.Disks[name]; known {
			return d.TopicIDs(ctx)
		}
		return nil, nil
	})
	if err := errors.Join(errs...); err != nil || !slices.ContainsFunc(held, func(ids map[string]string) bool { return len(ids) > 0 }) {
		return err
	}
	now, err := c.Admin.TopicIDs(ctx)
	if _, unreachable := errors.AsType[*cluster.UnreachableError](err); unreachable {
		return nil
	}
	if err != nil {
		return err
	}
	for i, name := range machines {
		errs[i] = recreatedTopicsError(name, c.Brokers[name], held[i], now)
	}
	return backoff.Permanent(errors.Join(errs...))
}

// Explain adds context to a failing health gate's error if the gate can never pass, because a lagging broker
// has replicas of a deleted and recreated topic.
func (c Check) Explain(ctx context.Context, v cluster.View, gateErr error) error {
	if gateErr == nil {
		return nil
	}
	late := map[int32]bool{}
	for _, p := range v.Partitions {
		for _, id := range v.Lagging(p) {
			late[id] = true
		}
	}
	var behind []string
	for _, machine := range slices.Sorted(maps.Keys(c.Brokers)) {
		if late[c.Brokers[machine]] {
			behind = append(behind, machine)
		}
	}
	return errors.Join(c.checkRecreatedTopics(ctx, behind), gateErr)
}

// recreatedTopicsError returns an error that names the partition directories on a machine whose topic ID
// differs from that of the current topic with the same name.
func recreatedTopicsError(machine string, id int32, held, now map[string]string) error {
	var dirs []string
	for dir, topic := range held {
		name := path.Base(dir)
		is := now[name[:strings.LastIndex(name, "-")]]
		if is != "" && is != topic {
			dirs = append(dirs, dir)
		}
	}
	if len(dirs) == 0 {
		return nil
	}
	slices.Sort(dirs)
	return fmt.Errorf("broker %d on %s has stale replicas of deleted and recreated topics, which would never rejoin the ISR: "+
		"%s; move them out of the data directory while the broker is stopped or not using it, then try again",
		id, machine, phrase.List(dirs))
}
