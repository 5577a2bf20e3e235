package rebuild

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	mebibyte = 1 << 20
	// minAutoRate is the lowest derived rate, in MiB/s, so that an idle broker is not rebuilt slowly. It is about half of a
	// gigabit link or a disk, like the default of a reassignment.
	minAutoRate = 50
	// autoFactor is the ratio of a derived rate to the inflow. With three replicas, a broker normally sends about
	// that much to followers and consumers, which a demoted one does not.
	autoFactor = 3
	// minAutoChange is the smallest ratio by which a derived rate is raised, so that it does not follow every fluctuation.
	minAutoChange = 1.2
	// minRatio is the ratio of a rate to the inflow below which a copy cannot be expected to finish.
	minRatio = 1.1
	// adjustInterval is the time between two measurements of the inflow.
	adjustInterval = 5 * time.Second
)

// initialRate returns the rate of a new rebuild in MiB/s. A derived one starts at its minimum, because measuring the inflow
// first would delay the repair.
func initialRate(declared string) int64 { return cmp.Or(kafka.RebuildRate(declared), minAutoRate) }

// resumedRate returns the rate for a rebuild that an earlier run has left with the given one, in MiB/s.
func resumedRate(declared string, current int64) int64 {
	if declared == kafka.AutoThrottle {
		return max(current, minAutoRate)
	}
	return cmp.Or(kafka.RebuildRate(declared), current)
}

// raisedRate returns the rate in MiB/s that should replace the current one, or 0. current and inflow are in bytes per second.
func raisedRate(declared string, current int64, inflow float64) int64 {
	switch {
	case declared == kafka.AutoThrottle && inflow*autoFactor > float64(current)*minAutoChange:
		return int64(math.Ceil(inflow * autoFactor / mebibyte))
	case inflow*minRatio > float64(current):
		return int64(math.Ceil(inflow * throttle.Headroom / mebibyte))
	}
	return 0
}

// adjust applies a changed declaration, and raises a rate that the inflow uses up. If someone else has set the rate, it only warns.
// After a failure, the next call tries again.
func (s *Supervisor) adjust(ctx context.Context, v cluster.View, ids []int32) {
	r := recordOf(v)
	shared, recorded, err := s.sharedRate(ctx, r)
	if err != nil || len(r) == 0 {
		return
	}
	ours := recorded > 0 && shared == recorded*mebibyte
	if s.inflow == nil {
		s.inflow = progress.NewMeter(time.Now(), timeout.Scaled(ctx, progress.StallTimeout))
		if rate := resumedRate(s.Throttle, shared/mebibyte); ours && rate*mebibyte != shared {
			s.change(ctx, ids[0], rate)
			return
		}
	}
	s.measure(ctx, v, r, ids)
	for _, id := range ids {
		own, err := s.rate(ctx, id)
		inflow, measured := s.inflow.Inflow(fmt.Sprint(id))
		current := cmp.Or(own, shared)
		if err != nil || !measured || current == 0 {
			continue
		}
		raised, starved := raisedRate(s.Throttle, current, inflow), inflow*minRatio > float64(current)
		switch {
		case raised > 0 && ours && own == 0:
			if s.change(ctx, id, raised) {
				effect := map[bool]string{true: "could never catch up", false: "would catch up slowly"}[starved]
				s.warn(id, "%s at %s, because new writes use %s; raised the throttle to %s", effect, perSecond(current), perSecond(int64(inflow)), perSecond(raised*mebibyte))
			}
			return
		case starved:
			subject := map[bool]string{true: "all", false: fmt.Sprint(id)}[own == 0]
			s.warn(id, "cannot catch up at %s, which weir did not set, because new writes use all of it; raise it with `ops config set broker %s %s=BYTES`", perSecond(current), subject, adminapi.FollowerRate)
		}
	}
}

// change replaces the rate, and reports whether it could.
func (s *Supervisor) change(ctx context.Context, id int32, rate int64) bool {
	err := throttle.Set(ctx, s.Admin, ownRate(rate))
	if err != nil {
		s.warn(id, "keeps its throttle, which could not be changed: %v", err)
	} else {
		s.report(machine.Switch, machine.Change, id, "to "+perSecond(rate*mebibyte))
	}
	return err == nil
}

// measure records the leaders' sizes of the replicas that count against each broker's rate, which includes those that are
// already in sync (ReplicaFetcherThread.processPartitionData).
func (s *Supervisor) measure(ctx context.Context, v cluster.View, r record, ids []int32) {
	var all []progress.Work
	lists := r.lists()
	for _, id := range ids {
		throttled := v.With(func(p cluster.Partition) bool {
			return slices.Contains(p.Replicas, id) && p.Leader != id &&
				(v.Topics[p.Topic].ThrottledFollowers == adminapi.AllReplicas || slices.Contains(lists[p.Topic].replicas, replica{p.ID, id}))
		})
		w := progress.Work{Name: fmt.Sprint(id), Items: map[string]progress.Item{}}
		sizes := s.Admin.LeaderSizes(ctx, v, throttled)
		for _, p := range throttled {
			size, known := sizes[p.String()]
			w.Items[fmt.Sprint(p, " on ", p.Leader)] = progress.Item{Total: size, Unknown: !known} // another leader's size can differ
		}
		all = append(all, w)
	}
	s.inflow.Record(time.Now(), all)
}

// ownRate returns a cluster-wide rate, given in MiB/s, and the record that weir has set it. They are written in one request.
func ownRate(rate int64) []throttle.Throttle {
	return []throttle.Throttle{followerRate(throttle.AllBrokers, rate*mebibyte), {Broker: throttle.AllBrokers, Name: adminapi.RebuildRate, Value: fmt.Sprint(rate)}}
}

// sharedRate returns the cluster-wide follower rate in bytes per second, and the one that weir has set in MiB/s. Either can be 0.
func (s *Supervisor) sharedRate(ctx context.Context, r record) (current, recorded int64, err error) {
	settings := ownRate(0)
	values, err := throttle.Read(ctx, s.Admin, settings)
	current, _ = strconv.ParseInt(values.Of(settings[0]), 10, 64)
	recorded, _ = strconv.ParseInt(values.Of(settings[1]), 10, 64)
	return current, cmp.Or(recorded, r.legacyRate()), err
}

// rate returns the follower rate that is set on a broker, in bytes per second, or 0.
func (s *Supervisor) rate(ctx context.Context, id int32) (int64, error) {
	t := followerRate(id, 0)
	values, err := throttle.Read(ctx, s.Admin, []throttle.Throttle{t})
	rate, _ := strconv.ParseInt(values.Of(t), 10, 64)
	return rate, err
}

func followerRate(id int32, bytes int64) throttle.Throttle {
	return throttle.Throttle{Broker: id, Name: adminapi.FollowerRate, Value: strconv.FormatInt(bytes, 10)}
}

func perSecond(bytes int64) string { return phrase.Bytes(bytes) + "/s" }
