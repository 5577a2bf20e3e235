package zookeeper

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/machine/systemd"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// DamageManual explains how to repair the members that an [Inspection] reports.
	DamageManual = "docs/disaster-recovery.md#a-damaged-zookeeper-member"
	hintDoctor   = "apply the fix that `ops doctor` shows (" + DamageManual + ")"
	// rescanDelay lets a follower write the transactions that the others have committed without it.
	rescanDelay = time.Second
)

// Inspected is a member whose memory and files have been checked.
type Inspected struct {
	ProbeResult
	Damage Damage
	// Diverged describes how its memory differs from the majority's, or is "".
	Diverged string
	// Compared is the number of its znodes that were read.
	Compared int
	// Unchecked is the error that has prevented a part of the inspection.
	Unchecked error

	files storedData
}

// Problem describes why the member's data cannot be relied on after a restart, or returns "".
func (m Inspected) Problem() string { return cmp.Or(m.Diverged, m.Damage.Data, m.Damage.Owner) }

// NeedsResync reports whether the member's data must be replaced with the leader's.
func (m Inspected) NeedsResync() bool { return m.Diverged != "" || m.Damage.Data != "" }

// JavaProblem describes why the member could not start with the Java that is installed now, and the next step.
// Both are empty if it could.
func (m Inspected) JavaProblem() (problem, remedy string) {
	java := m.files.java
	problem = java.Problem(systemd.OldestJava)
	if problem == "" {
		return "", ""
	}
	return java.Program() + " " + problem, java.Remedy(systemd.OldestJava)
}

// OwnerFix returns the command that repairs [Damage.Owner].
func (m Inspected) OwnerFix() string {
	dirs := remote.QuoteAll(m.dirs()...)
	return fmt.Sprintf("chown -R %s: %s && chmod -R u+rwX %[2]s", remote.Quote(m.files.user), dirs)
}

// dirs returns the log directory, and then the snapshot directory if it differs.
func (m Inspected) dirs() []string {
	return slices.Compact([]string{m.files.logDir, m.files.snapshotDir})
}

func (m Inspected) leads() bool { return m.IsServing() && m.Status.Mode == Leader }

// Inspection holds all members of an ensemble, in order.
type Inspection []Inspected

func (all Inspection) with(condition func(Inspected) bool) Inspection {
	return slices.DeleteFunc(slices.Clone(all), func(m Inspected) bool { return !condition(m) })
}

// Inspect compares the serving members' znodes, and checks whether each member could restore its own from its files. It requires
// Runner, and the directories in Spec.
func (e Ensemble) Inspect(ctx context.Context, results []ProbeResult) Inspection {
	all := make(Inspection, len(results))
	var members, serving []*Inspected
	for i, r := range results {
		all[i].ProbeResult = r
		if members = append(members, &all[i]); r.IsServing() {
			serving = append(serving, &all[i])
		}
	}
	committed := e.inspectMemories(ctx, serving)
	_, errs := parallel.Try(members, func(m *Inspected) (_ struct{}, err error) {
		m.files, err = e.readFiles(ctx, m.ProbeResult)
		return struct{}{}, err
	})
	for i, m := range members {
		if errs[i] != nil {
			m.files, m.Unchecked = storedData{}, errs[i]
		} else if m.IsServing() {
			committed = append(committed, m.files.ends()...)
		}
	}
	found, errs := parallel.Try(all, func(m Inspected) (Damage, error) { return e.lastingDamage(ctx, m, committed) })
	for i, m := range members {
		m.Damage, m.Unchecked = found[i], cmp.Or(m.Unchecked, errs[i])
	}
	return all
}

// inspectMemories compares the members, and returns the zxids that their znodes refer to.
func (e Ensemble) inspectMemories(ctx context.Context, serving []*Inspected) (committed []uint64) {
	var servers []server
	var names []string
	for _, m := range serving {
		servers = append(servers, e.server(m.Member))
		names = append(names, m.Member.Machine)
	}
	c, err := compare(ctx, servers)
	outliers := c.outliers(names, len(e.Members))
	for i, m := range serving {
		if m.Unchecked = err; err != nil {
			continue
		}
		// The new zxid includes the transaction that opened the session, so a deleted log shows even in an idle ensemble.
		m.Diverged, m.Compared, m.Status.ZxID = outliers[i], len(c.members[i].tree), c.members[i].status.ZxID
		for _, n := range c.members[i].tree {
			committed = append(committed, uint64(n.created), uint64(n.modified), uint64(n.childrenChanged))
		}
	}
	return committed
}

// lastingDamage returns the damage that a later read confirms. A follower applies a commit without waiting for its own log, so the end
// of that log may be missing for as long as the leader tolerates, which is syncLimit ticks.
func (e Ensemble) lastingDamage(ctx context.Context, m Inspected, committed []uint64) (Damage, error) {
	found := m.files.damage(m.Status.ZxID, committed)
	deadline := time.Now().Add(timeout.Scaled(ctx, m.files.syncTimeout))
	for unwritten := true; found != (Damage{}) && unwritten; {
		if err := timeout.Pause(ctx, rescanDelay); err != nil {
			return Damage{}, err
		}
		late := time.Now().After(deadline)
		again, err := e.readFiles(ctx, m.ProbeResult)
		if err != nil {
			return Damage{}, err
		}
		found = found.confirmedBy(again.damage(m.Status.ZxID, committed))
		unwritten = !late && found.Data != "" && again.last() < m.Status.ZxID
	}
	return found, nil
}

// refusal returns a permanent error for the first member that has a problem.
func (all Inspection) refusal() error {
	for _, m := range all {
		if m.Problem() != "" {
			return m.refusal(m.Problem())
		}
	}
	return nil
}

func (m Inspected) refusal(problem string) error {
	return backoff.Permanent(hint.Wrap(fmt.Errorf("zookeeper on %s: %s", m.Member.Machine, problem), hintDoctor))
}

// checkJava returns a permanent error if a member on one of the machines could not start again because of its Java.
func (all Inspection) checkJava(machines ...string) error {
	for _, m := range all {
		problem, remedy := m.JavaProblem()
		if problem != "" && slices.Contains(machines, m.Member.Machine) {
			err := fmt.Errorf("zookeeper on %s: %s", m.Member.Machine, problem)
			return backoff.Permanent(hint.Wrap(err, "%s", remedy))
		}
	}
	return nil
}

func (all Inspection) unchecked() error {
	for _, m := range all {
		if m.Unchecked != nil {
			return fmt.Errorf("cannot check the data of zookeeper on %s: %w", m.Member.Machine, m.Unchecked)
		}
	}
	return nil
}

// CheckRestart returns an error before a restart of the machines that changes no file, if one of them is a member and any member has a problem.
func (e Ensemble) CheckRestart(ctx context.Context, machines []string) error {
	if !slices.ContainsFunc(e.Members, func(m Member) bool { return slices.Contains(machines, m.Machine) }) {
		return nil
	}
	all := e.Inspect(ctx, e.ProbeAll(ctx))
	if err := all.checkJava(machines...); err != nil {
		return err
	}
	for _, m := range all {
		if m.Damage.Installation != "" {
			return m.refusal(m.Damage.Installation)
		}
	}
	return all.refusal()
}

// CheckData returns an error unless the members that stay in the ensemble agree, and can restart. It ignores their installation,
// because the change may be what restores it.
func (e Ensemble) CheckData(ctx context.Context, machines []string) error {
	e = e.during(machines[0], true) // members never stop in batches
	results := e.ProbeAll(ctx)
	if e.Runner == nil || safeToStop(results, machines[0]) {
		return nil
	}
	staying := e.Inspect(ctx, results).with(func(m Inspected) bool {
		_, leaves := e.leaver(m.Member.Machine)
		return !leaves
	})
	if err := staying.checkJava(machines...); err != nil {
		return err
	}
	return cmp.Or(staying.refusal(), staying.unchecked())
}

// MayStart refuses a rolling restart before it has changed anything, if the data of a member would block it. It also keeps an
// empty member from copying a diverged leader, which would give that leader's data a majority.
func (e Ensemble) MayStart(ctx context.Context, starts []rollout.Start) (later []string, _ error) {
	if e.Runner == nil || !slices.ContainsFunc(starts, func(s rollout.Start) bool { return !s.New }) {
		return nil, nil
	}
	results := e.ProbeAll(ctx)
	serving, _ := splitByQuorum(results)
	if len(serving) == 0 {
		return nil, nil
	}
	all := e.Inspect(ctx, results)
	if len(serving) == len(all) {
		return nil, all.refusal()
	}
	if slices.ContainsFunc(all, func(m Inspected) bool { return !m.IsServing() && m.Unchecked == nil && m.files.last() == 0 }) {
		return nil, all.with(func(m Inspected) bool { return m.leads() && m.Diverged != "" }).refusal()
	}
	return nil, nil
}
