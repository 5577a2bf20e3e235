package rolling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/rollout"
)

// Guard lists what is asked of the cluster when brokers change, and what is done. A change that ends there has Finish in
// place of Healthy.
func (r Roll) Guard() fleet.Guard {
	g := fleet.Guard{
		MayLeave: r.MayLeave, MayStart: r.MayStart, BeforeFirst: r.HoldMinISR,
		Order: r.Order, Mend: r.RepairQuorum, Before: r.CanStop, Release: r.Release, After: r.CheckRejoined, Admit: r.Admit,
		Prepare: r.Prepare, Joined: r.Joined, Healthy: r.Healthy,
		Conditions: rollout.Conditions{
			Before:  "every partition has all replicas in sync",
			After:   "its broker is registered, answers, and is in sync everywhere",
			Healthy: "the declared brokers and no other are registered, and every partition has all replicas in sync",
		},
	}
	if r.partial {
		g.MayStart, g.Healthy = r.mayStartPartial, r.finishPartial
	}
	return g
}

// HoldMinISR lets clients write while brokers restart in a run that changes min.insync.replicas
// too. The running brokers take a lower value before the first restart. A higher one is set by
// Finish, after the last: until then each broker is told to keep its own, as it would read the
// new one from its file when it starts. A broker that does not answer holds nothing up: the change
// may be its cure.
func (r Roll) HoldMinISR(ctx context.Context) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
		id := r.Brokers[machine]
		want, err := strconv.Atoi(r.Dynamic[id][kafka.MinISRKey])
		if err != nil {
			continue // the version, or the file, has none
		}
		lowered, err := r.Admin.HoldMinISR(ctx, id, want)
		if errors.Is(err, sarama.ErrBrokerNotFound) {
			continue // it is down, and reads its file when it starts
		}
		if err != nil && ctx.Err() == nil && r.Warn != nil {
			var f health.Findings
			f.Add(kafka.MinISRKey, "", "is changed only after the restarts: %v", err)
			r.Warn(machine, f)
		}
		if lowered && r.Reconfigured != nil {
			r.Reconfigured(machine, map[string]string{kafka.MinISRKey: strconv.Itoa(want)})
		}
	}
	return ctx.Err()
}

// Mend gives controllers the votes that they lost with their disks, also those that were down when the change began, and
// takes the votes of lost ones that leave: they count for the majority, without which no broker may stop.
func (r Roll) RepairQuorum(ctx context.Context) error {
	v, err := r.viewAndElect(ctx)
	if err != nil {
		return err
	}
	if r.combined() && len(v.CheckQuorum(r.voters())) > 0 {
		_ = r.EnsureVoters(ctx, v) // Before judges who cannot have one yet
	}
	return r.RemoveLost(ctx, v)
}

// Before looks whether the broker of a machine may stop. One that is not registered may at any time: the change may be
// its cure. Where no broker answers at all, none can be endangered either, but that is not for one machine to decide: the
// error stands.
func (r Roll) CanStop(ctx context.Context, machine string) error {
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	id, _ := r.ID(machine)
	seen, unreachable := r.Admin.ExcludeUnreachable(ctx, v, id)
	warn, err := r.evaluateStop(seen, machine)
	if err != nil {
		return errors.Join(unreachable, r.losses().Explain(ctx, seen, err))
	}
	if len(warn) > 0 && r.Warn != nil {
		r.Warn(machine, warn)
	}
	if err := r.checkStaticAllowed(ctx, v, machine); err != nil {
		return err
	}
	if _, err := r.checkConversion(ctx, v); err != nil || !r.Declares(machine) {
		return err
	}
	return r.losses().MayRestart(ctx, machine)
}

// judge is Before on a given view.
func (r Roll) evaluateStop(v cluster.View, machine string) (warn health.Findings, err error) {
	v = v.IgnoreStalled(r.stalled)
	id, ok := r.ID(machine)
	if !ok {
		return nil, errNoBroker(machine)
	}
	if l := r.Leaving[machine]; !r.Declares(machine) && !l.Replaced {
		if err := r.checkDrained(v, nil); err != nil { // moved there since the change began
			return nil, backoff.Permanent(err)
		}
	}
	if _, registered := v.Brokers[id]; !registered {
		return nil, nil
	}
	warn, block := v.CanStop(id)
	quorumWarn, quorumBlock := r.CanStopController(v, id)
	warn, block = append(warn, quorumWarn...), append(block, quorumBlock...)
	if !r.AllowUnderReplicated {
		block = append(block, v.CheckPartitions()...)
	}
	return warn, block.Err()
}

// CanStopController is [cluster.View.CanStopController]. Where more controllers are declared than vote, as one has yet to
// get its vote back, two are no reason to go on without a leader.
func (r Roll) CanStopController(v cluster.View, id int32) (warn, block health.Findings) {
	warn, block = v.CanStopController(id)
	if len(warn) > 0 && len(cluster.ExpectedVoters(*v.Quorum, r.voters())) > len(v.Quorum.Voters) {
		return nil, v.CheckQuorum(r.voters())
	}
	return warn, block
}

// Release has the cluster do without the broker of a machine: one that leaves gives up its vote. One that stays may
// find another disk when it starts, which is formatted.
func (r Roll) Release(ctx context.Context, machine string) error {
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	if err := r.convertQuorum(ctx, v); err != nil {
		return err
	}
	if !r.Declares(machine) {
		return r.resign(ctx, v, machine)
	}
	return r.Prepare(ctx, []string{machine})
}

// After looks whether the broker of a machine is back: it is registered, in sync wherever it has a replica, and answers
// by its own listener. Being registered is not enough: a broker may be so and still load its logs. One that leaves must
// be gone.
func (r Roll) CheckRejoined(ctx context.Context, machine string) error {
	id, ok := r.ID(machine)
	if !ok {
		return errNoBroker(machine)
	}
	v, err := r.viewAndElect(ctx)
	if err != nil {
		return err
	}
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
	if err := v.CheckReplicas(id, subject).Err(); err != nil {
		return r.losses().Explain(ctx, v, err)
	}
	return r.Admin.Answers(ctx, id)
}

// Admit gives the controller of a machine its vote, where it has none with its present disk.
func (r Roll) Admit(ctx context.Context, machine string) error {
	if !r.Declares(machine) {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	return r.EnsureVoter(ctx, v, machine, maxRejoinLag)
}

// Prepare formats the empty directories of machines, where brokers keep the cluster's metadata.
func (r Roll) Prepare(ctx context.Context, machines []string) error {
	return r.nodes().Prepare(ctx, machines)
}

// Joined is the gate after the start of new brokers, while others are still to change or to
// leave: the declared ones are there and all replicas are in sync.
func (r Roll) Joined(ctx context.Context) error {
	v, err := r.viewAndElect(ctx)
	if err != nil {
		return err
	}
	want := r.Machines()
	for machine, l := range r.Leaving {
		if _, registered := v.Brokers[l.ID]; registered && !l.Replaced {
			want[l.ID] = machine
		}
	}
	return append(v.CheckBrokers(want), v.CheckPartitions()...).Err()
}

// Healthy is the gate of the whole cluster: the declared brokers and no other,
// a controller, every partition with all its replicas in sync.
func (r Roll) Healthy(ctx context.Context) error {
	v, err := r.viewAndElect(ctx)
	if err != nil {
		return err
	}
	return r.losses().Explain(ctx, v, r.CheckView(v))
}

// CheckView is Healthy on a given view.
func (r Roll) CheckView(v cluster.View) error {
	return slices.Concat(v.CheckBrokers(r.Machines()), v.CheckQuorum(r.voters()), v.CheckPartitions()).Err()
}

// Finish gives the controllers their votes, tells the brokers what they take without
// a restart, gives the partitions back to their preferred leaders, and says whether the
// cluster is healthy. With Finalise, it raises the feature levels of one that is, unless Upgraded.
func (r Roll) Finish(ctx context.Context) error {
	if err := r.SetVoters(ctx); err != nil { // some settings are told to a healthy cluster alone
		return err
	}
	if err := r.applyDynamic(ctx); err != nil {
		return err
	}
	if err := r.Admin.ElectPreferred(ctx); err != nil {
		return err
	}
	if err := r.Healthy(ctx); err != nil {
		return err
	}
	if err := r.unregisterLeft(ctx); err != nil {
		return err
	}
	// What came in sync since the election may lead only now.
	if err := r.Admin.ElectPreferred(ctx); err != nil || !r.raises() {
		return err
	}
	return r.raise(ctx)
}
