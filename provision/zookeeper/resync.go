package zookeeper

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/rollout"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// The rules in this file rest on three properties of ZooKeeper 3.4.6 and 3.8.4:
//
//   - A member without data receives a snapshot of the leader's memory, not of its files (LearnerHandler). A leader with damaged
//     files is therefore a good source, and a diverged one is not.
//   - A follower writes that snapshot before it acknowledges the leader (Learner.syncWithLeader), so its files can be checked once it serves.
//   - When a member loses its leader, it reads its logs again, and discards its memory if that fails (ZooKeeperServer.shutdown; 3.4
//     always discards it). An election therefore needs intact files on the other members.

//go:embed set_aside.sh
var setAsideScript string

const (
	// electionTimeout limits the wait for the other members after one has stopped.
	electionTimeout = time.Minute

	hintSnapshot = "keep ZooKeeper running, and make it write a snapshot (docs/disaster-recovery.md#write-a-zookeeper-snapshot)"
	hintRestore  = "copy the best member's data to the others (docs/disaster-recovery.md#restore-a-zookeeper-ensemble)"
)

// ErrMemberDown means that a member with intact data must be started before another one can be resynchronized.
var ErrMemberDown = errors.New("too few of the other members are serving")

// NextResync returns the member to resynchronize next, or nil if none needs it. If it is unsafe to stop that member, it also
// returns an error with a hint.
func (all Inspection) NextResync() (*Inspected, error) {
	pending := all.with(Inspected.NeedsResync)
	if len(pending) == 0 {
		return nil, nil
	}
	next := slices.MinFunc(pending, func(a, b Inspected) int { return cmp.Compare(a.rank(), b.rank()) })
	if err := all.canResync(next); err != nil {
		return &next, fmt.Errorf("cannot resynchronize zookeeper on %s: %w", next.Member.Machine, err)
	}
	return &next, nil
}

// rank orders the repairs. The leader is last, unless it would pass wrong data to the others.
func (m Inspected) rank() int {
	return slices.Index([]bool{m.leads() && m.Diverged != "", !m.IsServing(), m.Diverged != "", !m.leads(), true}, true)
}

// canResync returns an error unless the other members can do without the memory and the files of m.
func (all Inspection) canResync(m Inspected) error {
	if problem, remedy := m.JavaProblem(); problem != "" && m.IsServing() {
		return hint.Wrap(errors.New(problem), "%s", remedy)
	}
	others := all.with(func(o Inspected) bool { return o.Member != m.Member })
	serving, majority := others.with(Inspected.IsServing), quorum(len(all))
	agreeing := serving.with(func(o Inspected) bool { return o.Diverged == "" })
	intact := agreeing.with(func(o Inspected) bool { return o.Problem() == "" })
	startable := others.with(func(o Inspected) bool {
		return !o.IsServing() && !o.NeedsResync() && (m.Diverged == "" || o.files.last() > 0)
	})
	switch unchecked := append(serving, m).unchecked(); {
	case len(all) < minMembers && m.IsServing() && m.Diverged == "":
		return hint.Wrap(errors.New("the ensemble has no quorum without it"), hintSnapshot)
	case len(serving) < majority && len(serving)+len(startable) >= majority:
		return hint.Wrap(ErrMemberDown, "start them with `ops repair`")
	case unchecked != nil:
		return hint.Wrap(unchecked, "to find the cause, run `ops doctor`")
	case slices.ContainsFunc(serving, func(o Inspected) bool { return len(o.Status.Membership) > len(all) }):
		return hint.Wrap(errors.New("the ensemble has undeclared members"), hintSnapshot)
	case len(agreeing) < majority, m.leads() && len(agreeing) < len(serving), !m.leads() && !slices.ContainsFunc(agreeing, Inspected.leads):
		return hint.Wrap(errors.New("the other members do not form a quorum that agrees on the data"), hintRestore)
	case m.Diverged != "" && m.Damage.Data == "" && len(intact) == 0:
		return hint.Wrap(errors.New("it is the only member with intact files, so the majority may have the wrong data"), hintRestore)
	case m.leads() && len(intact) < len(serving):
		return hint.Wrap(errors.New("it is the leader, and its followers have damaged files"), hintSnapshot)
	}
	return nil
}

// Resync replaces the data of one member with the leader's. The caller must hold the members' locks.
type Resync struct {
	Ensemble Ensemble
	// Member is a result of [Inspection.NextResync].
	Member Inspected
	// Now is part of the name under which the old data is kept.
	Now     time.Time
	Report  func(machine.Event)
	Observe func(rollout.Event)
}

// Starts reports whether Run starts the member again. Otherwise, an update must restore its installation and start it.
func (r Resync) Starts() bool { return r.Member.Damage.Installation == "" }

// Aside returns the new name of the directory with the old snapshots.
func (r Resync) Aside() string { return r.Member.files.snapshotDir + r.suffix() }

func (r Resync) suffix() string { return ".aside-" + r.Now.UTC().Format("20060102T150405") }

// Run stops the member, sets its data aside, starts it, and waits until it has the leader's data in memory and on disk. After an
// interruption, the member is empty or still needs a resynchronization.
func (r Resync) Run(ctx context.Context) error {
	name := r.Member.Member.Machine
	return rollout.Run(ctx, rollout.Rollout{
		Running: []string{name},
		Order:   func(context.Context, []string) ([]rollout.Turn, error) { return []rollout.Turn{{Machine: name}}, nil },
		Before:  r.mayStop,
		Switch:  r.replace, After: r.checkSynchronized, Observe: r.Observe,
	})
}

func (r Resync) inspect(ctx context.Context) (Inspection, Inspected) {
	all := r.Ensemble.Inspect(ctx, r.Ensemble.ProbeAll(ctx))
	return all, all[slices.Index(r.Ensemble.Members, r.Member.Member)]
}

func (r Resync) mayStop(ctx context.Context, name string) error {
	all, own := r.inspect(ctx)
	if own.IsServing() && own.Unchecked == nil && !own.NeedsResync() {
		return backoff.Permanent(hint.Wrap(fmt.Errorf("zookeeper on %s keeps its data, which is intact now", name), "check the latency of its disk, and run the command again"))
	}
	return backoff.Permanent(all.canResync(own))
}

func (r Resync) checkSpared(ctx context.Context) error {
	all, own := r.inspect(ctx)
	return all.canResync(own)
}

func (r Resync) replace(ctx context.Context, name string) error {
	on := r.Ensemble.Runner(name)
	if err := machine.StopUnit(ctx, on, Unit, false); err != nil {
		return err
	}
	r.Report(machine.Event{Machine: name, Step: machine.Step{Phase: machine.Switch, Action: machine.Stop, Kind: "service", Target: Unit}})
	spared := lockset.Require(r.checkSpared)
	if err := rollout.Wait(ctx, timeout.Scaled(ctx, electionTimeout), spared, nil); err != nil {
		return fmt.Errorf("zookeeper on %s stays stopped, and keeps its data: %w", name, err)
	}
	if err := r.setAside(ctx, on); err != nil || !r.Starts() {
		return err
	}
	start := machine.Plan{Machine: name, Steps: []machine.Step{{Phase: machine.Switch, Action: machine.Start, Kind: "service", Target: Unit}}}
	return machine.Apply(ctx, on, start, machine.Switch, nil, r.Report)
}

func (r Resync) setAside(ctx context.Context, on remote.Runner) error {
	suffix := r.suffix()
	text := fmt.Sprintf("unit=%s suffix=%s\nset -- %s\n", Unit, suffix, remote.QuoteAll(r.Member.dirs()...)) + setAsideScript
	if _, err := on.Run(ctx, remote.Script{Step: "set ZooKeeper's data aside", Text: text, Root: true}); err != nil {
		return err
	}
	for _, dir := range r.Member.dirs() {
		r.Report(machine.Event{Machine: on.Machine(), Step: machine.Step{Phase: machine.Switch, Action: machine.Change, Kind: "data", Target: dir, Detail: "moved to " + dir + suffix}})
	}
	return nil
}

func (r Resync) checkSynchronized(ctx context.Context, _ string) error {
	if !r.Starts() {
		return nil
	}
	if _, err := r.Ensemble.server(r.Member.Member).status(ctx); err != nil {
		return err
	}
	_, own := r.inspect(ctx)
	return cmp.Or(own.Err, Inspection{own}.refusal(), own.Unchecked)
}
