package reassign

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"weir/provision/fleet"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/kafka/procedure/receipt/probe"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// maxDrainPasses bounds how often a drain is planned. Without a cordon, new partitions can keep landing on the broker.
const maxDrainPasses = 10

// Planner plans moves for the cluster as it is in view.
type Planner func(ctx context.Context, view cluster.View) ([]Move, error)

// Move carries out a plan with a canary, and elects the preferred leaders after each of its phases. remaining plans the remainder
// afterwards, because topics may have been created, recreated or extended concurrently; it may be nil. A drain moves those partitions
// too, and any other run only reports them, because they were not part of the confirmed plan.
func (r Run) Move(ctx context.Context, d Document, remaining Planner) error {
	k := r.Session.Cluster.Kafka
	canary := &probe.Probe{Admin: r.Session.Admin, Disabled: k.NoReceipt, ExcludedBrokers: r.Drain, Brokers: k.Brokers, Warn: r.Warn}
	r.Canary = canary
	defer fleet.WatchCrashes(ctx, r.Session.Admin.Machines().All, kafka.Unit, r.Warn)()
	err := r.whileDraining(ctx, func() error { return r.movePhases(ctx, d.Phases(), remaining) })
	result, lost := canary.End(context.WithoutCancel(ctx))
	if result != nil {
		r.OnReceipt(result)
	}
	return cmp.Or(err, lost)
}

// whileDraining calls move with the drained brokers cordoned, if the cluster supports that.
func (r Run) whileDraining(ctx context.Context, move func() error) error {
	if len(r.Drain) == 0 {
		return move()
	}
	admin := r.Session.Admin
	if levels, err := admin.FinalizedLevels(ctx); err == nil && levels[kafka.MetadataVersion] >= kafka.CordonLevel {
		return r.WhileCordoned(ctx, admin, move)
	}
	if err := move(); err != nil {
		return err
	}
	return KeepDrained(ctx, admin)
}

func (r Run) movePhases(ctx context.Context, phases [][]Move, remaining Planner) error {
	if len(phases) > 1 {
		if err := r.movePasses(ctx, phases[0], nil); err != nil {
			return err
		}
		r.OnResult("changed " + phrase.Count(len(phases[0]), "leader") + "; copying the replicas")
	}
	return r.movePasses(ctx, phases[len(phases)-1], remaining)
}

func (r Run) movePasses(ctx context.Context, moves []Move, remaining Planner) error {
	admin := r.Session.Admin
	for pass := 1; ; pass++ {
		if err := mayMove(ctx, admin, moves); err != nil {
			return err
		}
		completed, err := r.Do(ctx, moves)
		if err != nil {
			return err
		}
		view, err := electPreferred(ctx, admin, completed)
		if err == nil {
			view, err = demotion.EnforcePending(ctx, admin, view, r.OnResult, r.Warn) // a demotion may have begun after the plan was made
		}
		if err != nil || remaining == nil {
			return err
		}
		admin.ReadCordons(ctx, &view)
		moves, err = remaining(ctx, view)
		count := phrase.Count(len(moves), "partition")
		switch {
		case len(r.Drain) == 0:
			if len(moves) > 0 {
				r.Warn("did not move " + count + " that appeared or changed during the run; run the same command again")
			}
			return nil
		case err != nil:
			return fmt.Errorf("cannot finish the drain: %w", err)
		case len(moves) == 0:
			return nil
		case pass == maxDrainPasses:
			return hint.Wrap(fmt.Errorf("cannot finish the drain: %s left to move after %d passes", count, pass),
				"stop creating partitions, then run the same command again")
		}
		if err := r.Resume(ctx, Record{}, nil); err != nil { // another tool may have started reassigning
			return err
		}
		r.OnResult(fmt.Sprintf("also moving %s that appeared or changed during the drain", count))
		for _, warning := range Show(view, moves, nil).Warnings {
			r.Warn(warning)
		}
	}
}

// mayMove returns an error if package safety objects to a move, or to the election that follows it.
func mayMove(ctx context.Context, admin *cluster.Admin, moves []Move) error {
	view, err := admin.View(ctx)
	if err != nil {
		return err
	}
	targets := map[string][]int32{}
	for _, m := range moves {
		targets[m.String()] = m.To
	}
	moving := view.With(func(p cluster.Partition) bool { return len(targets[p.String()]) > 0 })
	for i, p := range moving {
		moving[i].Replicas = targets[p.String()]
	}
	d, err := safety.MayChangeLeaders(ctx, admin, safety.Election, moving)
	if err = cmp.Or(err, d.Err()); err != nil {
		return fmt.Errorf("cannot move the replicas: %w", err)
	}
	return nil
}

// electPreferred elects the preferred leaders of completed moves, and returns metadata that includes their result. It
// retries, because brokers learn of a reassignment late and topics may be deleted between two requests.
func electPreferred(ctx context.Context, admin *cluster.Admin, completed []Move) (view cluster.View, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		if view, err = admin.View(ctx); err != nil {
			return err
		}
		elect, unpreferred := map[string][]int32{}, view.Unpreferred()
		for _, m := range completed {
			if m.PendingIn(view) {
				return fmt.Errorf("partition %s was reassigned, but the broker metadata does not reflect this yet", m)
			}
			if slices.Contains(unpreferred[m.Topic], m.ID) {
				elect[m.Topic] = append(elect[m.Topic], m.ID)
			}
		}
		return safety.Elect(ctx, admin, safety.Election, view.Select(elect))
	}, nil)
	return view, err
}

// remainderOf returns the planner for the remainder of a request. It ignores topics that were deleted, and it never changes the
// replication factor of a partition that a drain finds later.
func remainderOf(w Request) Planner {
	return func(_ context.Context, view cluster.View) ([]Move, error) {
		rest := w
		rest.Topics = slices.DeleteFunc(slices.Clone(w.Topics), func(name string) bool { return len(view.Of(name)) == 0 })
		if len(w.Topics) > 0 && len(rest.Topics) == 0 {
			return nil, nil
		}
		if len(w.Remove) == 0 {
			return Plan(view, rest)
		}
		if rest.Drained(view) {
			return nil, nil
		}
		rest.Replicas, rest.Remove = 0, stillKnown(view, w.Remove)
		return Plan(view, rest)
	}
}

// stillKnown omits the brokers that are down and fully drained, which a plan would reject as unknown.
func stillKnown(view cluster.View, drained []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(drained), func(id int32) bool {
		_, live := view.Brokers[id]
		return !live && Request{Remove: []int32{id}}.Drained(view)
	})
}

// ShowRequested returns the document of a plan that drains the given brokers.
func ShowRequested(view cluster.View, moves []Move, sizes map[int32]adminapi.Disk, drained []int32) Document {
	d := Show(view, moves, sizes)
	d.Warnings = append(d.Warnings, PlacementWarnings(view, moves, drained)...)
	return d
}

// RemainderOf returns the planner for the remainder of a request. It reads the disks again, because the moves change the free space.
func (r Run) RemainderOf(w Request) Planner {
	return func(ctx context.Context, view cluster.View) ([]Move, error) {
		return remainderOf(r.Complete(ctx, view, w))(ctx, view)
	}
}
