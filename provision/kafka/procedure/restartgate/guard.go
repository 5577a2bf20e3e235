package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Conditions describes the gates for display in a plan.
func (r Roll) Conditions() rollout.Conditions {
	return rollout.Conditions{
		Before:  "no partition is under-replicated",
		After:   "the broker is registered, responsive and back in the ISR of all its partitions",
		Healthy: "the registered brokers match the declared ones and no partition is under-replicated",
		Leaders: "the group coordinators respond",
	}
}

// holdMinISR keeps topics writable during a rolling restart that also changes min.insync.replicas. A lower
// value is applied to the running brokers before the first restart. A higher value is applied after
// the last restart; until then, each broker's current value is pinned, because it would otherwise read the new
// one at startup. An unresponsive broker does not block the change, which may be what repairs it.
func (r Roll) holdMinISR(ctx context.Context) error {
	if r.RelaxTopics != nil {
		r.RelaxTopics(ctx)
	}
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		id := r.Brokers[machine]
		want, err := strconv.Atoi(r.Dynamic[id][kafka.MinISRKey])
		if err != nil {
			continue // the setting is not dynamic in this version, or not in the file
		}
		lowered, err := r.Admin.HoldMinISR(ctx, id, want)
		if errors.Is(err, sarama.ErrBrokerNotFound) {
			continue // the broker is down, and reads its file at startup
		}
		if err != nil && ctx.Err() == nil && r.Warn != nil {
			var f health.Findings
			f.Add(kafka.MinISRKey, "", "will not be updated until after the rolling restart: %v", err)
			r.Warn(machine, f)
		}
		if lowered && r.Reconfigured != nil {
			r.Reconfigured(machine, map[string]string{kafka.MinISRKey: strconv.Itoa(want)})
		}
	}
	return ctx.Err()
}

// CanStop returns an error unless the machine's broker can be stopped safely. An unregistered broker can be stopped
// unless the quorum needs its vote or it is cut off, because the change may be what repairs it. If no broker responds at all, stopping one is also
// harmless, but that cannot be decided for a single machine, so the error is returned.
func (r Roll) CanStop(ctx context.Context, machine string) error {
	return r.CanStopAfter(ctx, machine, func() error { return nil })
}

// CanStopAfter is like [Roll.CanStop] with a further check, which ends before the partitions are checked. Its error
// takes precedence.
func (r Roll) CanStopAfter(ctx context.Context, machine string, check func() error) error {
	r.TrackCatchUp(ctx)
	checkPeers := func() error { return r.checkPeers(ctx, machine) }
	// These come first, because they can take seconds, which would outdate the view.
	if err := parallel.Do(check, checkPeers); err != nil {
		return err
	}
	checkCluster := func() error { return r.checkCluster(ctx, machine) }
	if !r.Declares(machine) {
		return checkCluster()
	}
	var keepsData bool
	inspectDisk := func() (err error) {
		keepsData, err = r.losses().KeepsData(ctx, machine)
		return err
	}
	if err := parallel.Do(checkCluster, inspectDisk); err != nil || keepsData {
		return err
	}
	return r.losses().MayRestart(ctx, machine)
}

// checkCluster is the part of CanStop that checks the partitions and the quorum.
func (r Roll) checkCluster(ctx context.Context, machine string) error {
	v, err := r.view(ctx)
	if err != nil {
		return err
	}
	id, _ := r.ID(machine)
	seen, unreachable := r.Admin.ExcludeUnreachable(ctx, v, id)
	warn, err := r.evaluateStop(seen, machine)
	if err != nil {
		r.measureLag(ctx, seen)
		return errors.Join(unreachable, r.losses().Explain(ctx, seen, err))
	}
	if err := r.checkVote(ctx, seen, machine, id); err != nil {
		return errors.Join(unreachable, err)
	}
	if len(warn) > 0 && r.Warn != nil {
		r.Warn(machine, warn)
	}
	if err := r.checkStaticAllowed(ctx, v, machine); err != nil {
		return err
	}
	_, err = r.checkConversion(ctx, v)
	return err
}

// checkVote calls [Roll.CanStopController] for a broker. A node votes even while its broker is fenced. It then does not wait for
// further voters, because the change may be what repairs it.
func (r Roll) checkVote(ctx context.Context, v cluster.View, machine string, id int32) error {
	if !v.Registered(id) {
		if r.Mode = changingRoles; !v.Follows(id) {
			return nil
		}
	}
	return r.CanStopController(ctx, v, machine, id)
}

// checkPeers returns an error while broken connections make it unsafe to stop the machine's node. If the node is leaving, its
// own connections cause only a warning, because its replacement may be the repair.
func (r Roll) checkPeers(ctx context.Context, machine string) error {
	own, voters := r.Peers.CheckStop(ctx, machine)
	if own == nil || r.Declares(machine) && !r.AllowUnderReplicated {
		return cmp.Or(own, voters)
	}
	if cause, _ := hint.Split(hint.Message(own)); r.Warn != nil {
		r.Warn(machine, health.Findings{{Subject: "the shutdown may hang", Found: cause}})
	}
	return voters
}

// evaluateStop is the part of CanStop that checks the partitions in a given view.
func (r Roll) evaluateStop(v cluster.View, machine string) (warn health.Findings, err error) {
	v = v.IgnoreStalled(r.stalled)
	id, ok := r.ID(machine)
	if !ok {
		return nil, errNoBroker(machine)
	}
	if l := r.Leaving[machine]; !r.Declares(machine) && !l.Replaced {
		if err := r.checkDrained(v, nil); err != nil { // replicas may have been assigned to it since the change began
			return nil, backoff.Permanent(err)
		}
	}
	if _, registered := v.Brokers[id]; !registered {
		return nil, nil
	}
	if r.needsRestart(v, id) {
		return evaluateStuck(v, id)
	}
	warn, block := v.CanStop(id)
	if !r.AllowUnderReplicated {
		if err := r.checkElections(v.Partitions); err != nil {
			return nil, err
		}
		block = append(block, v.CheckPartitions()...)
	}
	if len(block) > 0 {
		block = append(r.laggingBrokers(v), block...)
	}
	return warn, r.explainStuckFollowers(v, machine, id, block.Err())
}

// laggingBrokers names the brokers that are out of sync, which a list of hundreds of partitions would not reveal.
func (r Roll) laggingBrokers(v cluster.View) (all health.Findings) {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		id := r.Brokers[machine]
		all = append(all, v.CheckReplicas(id, fmt.Sprintf("broker %d on %s", id, machine))...)
	}
	return all
}

// CheckRejoined returns nil once the machine's broker is registered, is in sync for all of its partitions, and
// responds on its own listener. Registration is not enough, because a registered broker may still be loading
// its logs. For a departing broker, it checks that the broker is gone.
func (r Roll) CheckRejoined(ctx context.Context, machine string) error {
	id, ok := r.ID(machine)
	if !ok {
		return errNoBroker(machine)
	}
	return r.check(ctx, func(v cluster.View) error { return r.evaluateRejoined(ctx, v, machine, id) })
}

func (r Roll) evaluateRejoined(ctx context.Context, v cluster.View, machine string, id int32) error {
	if !r.Declares(machine) {
		return r.checkGone(v, machine)
	}
	v = v.IgnoreStalled(r.stalled)
	var f health.Findings
	subject := fmt.Sprintf("broker %d on %s", id, machine)
	if _, ok := v.Brokers[id]; !ok {
		f.Add(subject, "registered in the cluster", "missing")
		return f.Err()
	}
	if err := r.checkElections(v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })); err != nil {
		return err
	}
	if err := v.CheckReplicas(id, subject).Err(); err != nil {
		return r.losses().Explain(ctx, v, err)
	}
	return parallel.Do(func() error { return r.Admin.PingBroker(ctx, id) }, func() error {
		bounded, cancel := timeout.Limit(ctx, cluster.ProbeTimeout)
		defer cancel()
		if err := r.Admin.CheckServes(bounded, v, id); err != nil {
			return hint.Wrap(fmt.Errorf("%s does not serve its replicas: %w", subject, timeout.Cause(bounded, err)),
				"find the cause with `ops logs %s`; if it is a setting, correct it and run `ops up`", machine)
		}
		return nil
	})
}

// Prepare formats the machines' empty log directories in KRaft mode, throttles their rebuilds, and clears the
// settings of deleted topics.
func (r Roll) Prepare(ctx context.Context, machines []string) error {
	r.Rebuilds.Begin(ctx, machines...)
	if nodes := r.Nodes(); nodes.Formats != nil && len(machines) > 0 {
		dirs, err := nodes.Dirs(ctx) // all of them, because the plan may not know about a cluster formed by an earlier run
		if err == nil {
			err = nodes.Prepare(ctx, dirs, machines)
		}
		if err == nil {
			err = r.clearObservedVotes(ctx, dirs, machines)
		}
		if err != nil {
			return err
		}
	}
	if err := r.ClearLeftovers(ctx, machines...); err != nil {
		return err
	}
	return r.losses().OverrideAccepted(ctx, machines)
}

// PrepareJoining formats the machines' empty directories for a running cluster, whose voters need not be among these nodes.
func (r Roll) PrepareJoining(ctx context.Context, cluster string, machines []string) error {
	dirs, err := r.Nodes().PrepareJoining(ctx, cluster, machines)
	if err != nil {
		return err
	}
	return r.clearObservedVotes(ctx, dirs, machines)
}

// Joined is the health gate after new brokers have started, while others have yet to change or leave. It checks
// that the declared brokers are registered and all replicas are in sync.
func (r Roll) Joined(ctx context.Context) error {
	return r.check(ctx, func(v cluster.View) error {
		want := r.Machines()
		for machine, l := range r.Leaving {
			if _, registered := v.Brokers[l.ID]; registered && !l.Replaced {
				want[l.ID] = machine
			}
		}
		return cmp.Or(r.checkElections(v.Partitions), append(v.CheckBrokers(want), v.CheckPartitions()...).Err())
	})
}

// Healthy is the cluster-wide health gate. It checks that exactly the declared brokers are registered, that
// there is a controller, and that all replicas are in sync.
func (r Roll) Healthy(ctx context.Context) error {
	return r.check(ctx, func(v cluster.View) error {
		return cmp.Or(r.checkElections(v.Partitions), r.losses().Explain(ctx, v, r.CheckView(v)))
	})
}

// CheckView is the part of Healthy that works on a given view.
func (r Roll) CheckView(v cluster.View) error {
	return slices.Concat(v.CheckBrokers(r.Machines()), v.CheckQuorum(r.voters()), v.CheckPartitions()).Err()
}
