package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/machine/unit"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// clearTimeout limits the attempts to clear leftovers. It allows for a controller failover.
const clearTimeout = time.Minute

// Leftovers clears the settings of deleted topics that package leftover finds. It sends no request unless there are some.
type Leftovers struct {
	Admin *cluster.Admin
	// Machines lists the machines to read. The required ones are those whose nodes start.
	Machines []leftover.Machine
	// Warn reports the changes to existing topics, and the leftovers that remain.
	Warn func(string)
}

// unavailableError means that the cluster cannot change any setting.
type unavailableError struct{ error }

// Clear clears the leftovers, except those whose removal would expire records.
func (l Leftovers) Clear(ctx context.Context) error {
	found, _, err := l.Admin.FindLeftovers(ctx, l.Machines)
	if err != nil || len(found) == 0 {
		return err
	}
	kept, err := l.clearWithRetries(ctx)
	l.warnKept(kept)
	return err
}

// BeforeStart must be called before the nodes on the required machines start. If the cluster or a topic is unavailable, it holds their
// brokers instead of clearing the leftovers, and the caller must call [Leftovers.AfterStart] while it waits for them.
func (l Leftovers) BeforeStart(ctx context.Context) error {
	found, _, err := l.Admin.FindLeftovers(ctx, l.Machines)
	if err == nil && len(found) == 0 {
		return nil
	}
	var kept []keptSetting
	if err == nil { // an unreadable log must not keep a stopped broker down either
		kept, err = l.clearWithRetries(ctx)
	}
	if err == nil && !anyPending(kept) || err != nil && !l.mustStart(ctx, err) {
		l.warnKept(kept)
		return err
	}
	l.Warn(fmt.Sprintf("the settings of deleted topics cannot be cleared until the brokers have started, so retention and compaction are postponed by %.0f minutes; "+
		"if this command does not succeed, run "+hint.DirectRepair+" within that time", leftover.HoldTime.Minutes()))
	return parallel.Each(l.Machines, func(m leftover.Machine) error {
		if !m.Required {
			return nil
		}
		l.Admin.Machines().SetHeld(m.On, true)
		return leftover.Hold(ctx, m.On)
	})
}

// mustStart reports whether the start may be what lets the cluster clear the leftovers, as when a controller's disk was full.
func (l Leftovers) mustStart(ctx context.Context, err error) bool {
	if refused, ok := errors.AsType[*adminapi.RefusedError](err); ok && refused.Permanent() || ctx.Err() != nil {
		return false
	}
	_, unavailable := errors.AsType[unavailableError](err)
	return unavailable || slices.ContainsFunc(l.Machines, func(m leftover.Machine) bool {
		if !m.Required {
			return false
		}
		is, err := unit.Inspect(ctx, m.On, kafka.Unit)
		return err == nil && !is.Runs()
	})
}

// AfterStart makes one attempt to clear the leftovers for which brokers are held. It does nothing if none is.
func (l Leftovers) AfterStart(ctx context.Context) error {
	held := l.Admin.Machines().Held()
	if len(held) == 0 {
		return nil
	}
	l.Machines = slices.Clone(l.Machines)
	for _, on := range held {
		l.Machines = append(slices.DeleteFunc(l.Machines, func(m leftover.Machine) bool { return m.On.Machine() == on.Machine() }), leftover.Machine{On: on, Required: true})
	}
	v, err := l.Admin.View(ctx)
	if err != nil {
		return err
	}
	kept, err := l.clear(ctx, v)
	if err != nil {
		return err
	}
	again := anyPending(kept)
	if !again {
		l.warnKept(kept)
	}
	return parallel.Each(held, func(on remote.Runner) error {
		err := leftover.Release(ctx, on)
		l.Admin.Machines().SetHeld(on, again || err != nil)
		return err
	})
}

func (l Leftovers) clearWithRetries(ctx context.Context) (kept []keptSetting, _ error) {
	err := rollout.Wait(ctx, timeout.Scaled(ctx, clearTimeout), func(ctx context.Context) error {
		var v cluster.View
		if err := rollout.Wait(ctx, timeout.Scaled(ctx, adminpool.DescribeTimeout), func(ctx context.Context) (err error) {
			v, err = l.Admin.View(ctx)
			return err
		}, nil); err != nil {
			return backoff.Permanent(unavailableError{err})
		}
		var err error
		kept, err = l.clear(ctx, v)
		return err
	}, nil)
	if err != nil {
		return nil, hint.Wrap(fmt.Errorf("cannot clear the settings that deleted topics have left: %w", err), "see %s", cluster.LeftoverManual)
	}
	return kept, nil
}

// keptSetting describes a leftover that cannot be cleared now.
type keptSetting struct {
	reason string
	// pending is true if the decision has to wait for a broker that is down.
	pending bool
}

func anyPending(kept []keptSetting) bool {
	return slices.ContainsFunc(kept, func(k keptSetting) bool { return k.pending })
}

func (l Leftovers) warnKept(kept []keptSetting) {
	for _, k := range kept {
		l.Warn(remote.Plain(k.reason))
	}
}

// clear reads the log after v was taken, because an outdated copy could lack the record that has set a key deliberately.
func (l Leftovers) clear(ctx context.Context, v cluster.View) (kept []keptSetting, _ error) {
	found, end, err := l.Admin.FindLeftovers(ctx, l.Machines)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	if v.Quorum != nil && slices.ContainsFunc(v.Quorum.Voters, func(r adminapi.QuorumReplica) bool { return r.ID == v.Quorum.Leader && r.End > end }) {
		return nil, errors.New("no machine that could be read has the current metadata log")
	}
	all, err := l.Admin.InspectLeftovers(ctx, v.Brokers, found)
	if err != nil && !errors.Is(err, cluster.ErrIncomplete) {
		return nil, err
	}
	byTopic := map[string][]cluster.Leftover{}
	for _, one := range all {
		byTopic[one.Topic] = append(byTopic[one.Topic], one)
	}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		more, err := l.clearTopic(ctx, v, topic, byTopic[topic])
		if kept = append(kept, more...); err != nil {
			return nil, err
		}
	}
	refused, err := l.Admin.ClearDeleted(ctx, v, found)
	if errors.Is(err, cluster.ErrPlaceholdersMayRemain) { // a retry takes them for a client's topics, and succeeds
		l.Warn(remote.Plain(fmt.Sprintf("%v; if `ops topic list` shows them and they are empty, delete them (%s)", err, cluster.LeftoverManual)))
	}
	for _, reason := range refused {
		kept = append(kept, keptSetting{reason: fmt.Sprintf("a deleted topic's settings remain: %v; run "+hint.DirectRepair+" after the topic is created again", reason)})
	}
	return kept, err
}

func (l Leftovers) clearTopic(ctx context.Context, v cluster.View, topic string, all []cluster.Leftover) (kept []keptSetting, _ error) {
	var safe []cluster.Leftover
	var applied []string
	for _, one := range all {
		k, err := l.keepIfNeeded(ctx, v.Of(topic), one, safe)
		if err != nil {
			return nil, err
		}
		if k != nil {
			kept = append(kept, *k)
		} else if safe = append(safe, one); len(one.Brokers) > 0 {
			applied = append(applied, one.Key+"="+one.Value)
		}
	}
	if err := l.Admin.ClearLeftovers(ctx, topic, safe); err != nil {
		return nil, err
	}
	if len(applied) > 0 {
		l.Warn(remote.Plain(fmt.Sprintf("removed %s from topic %s, which had regained the settings of a deleted topic", phrase.List(applied), topic)))
	}
	return kept, nil
}

// keepIfNeeded returns nil if it is safe to remove one leftover in addition to others. If records depend on the leftover, it
// becomes the topic's own setting, so that all brokers agree and the user can remove it with the usual consent.
func (l Leftovers) keepIfNeeded(ctx context.Context, partitions []cluster.Partition, one cluster.Leftover, others []cluster.Leftover) (*keptSetting, error) {
	keeps := fmt.Sprintf("topic %s keeps %s=%s from a deleted topic", one.Topic, one.Key, one.Value)
	if one.Key == kafka.MinISRKey && slices.ContainsFunc(partitions, func(p cluster.Partition) bool { return len(p.ELR)+len(p.LastKnownELR) > 0 }) {
		return &keptSetting{keeps + ", because a change would discard its eligible leader replicas; run " + hint.DirectRepair + " once all replicas are in sync", true}, nil
	}
	// A leader that is down may have applied the leftover before it stopped.
	leaderless := slices.ContainsFunc(partitions, func(p cluster.Partition) bool {
		return !slices.Contains(slices.Concat(one.Brokers, one.Without), p.Leader)
	})
	if len(one.Brokers) == 0 && !leaderless {
		return nil, nil
	}
	without := maps.Clone(one.Overrides)
	for _, removed := range append(slices.Clip(others), one) {
		delete(without, removed.Key)
	}
	with := maps.Clone(without)
	with[one.Key] = one.Value
	loss, err := l.loss(ctx, one.Topic, with, without)
	switch {
	case err != nil || loss == "":
		return nil, err
	case leaderless:
		return &keptSetting{keeps + " until all its partitions have leaders; then run " + hint.DirectRepair, true}, nil
	}
	keeps += ", because its removal " + loss
	if harm, err := l.loss(ctx, one.Topic, without, with); err != nil || harm != "" {
		return &keptSetting{reason: fmt.Sprintf("%s; choose a value with `ops config set topic %s %s=VALUE`", keeps, one.Topic, one.Key)}, err
	}
	return &keptSetting{reason: fmt.Sprintf("%s; all brokers now apply it, and `ops config set topic %s --unset %s` removes it", keeps, one.Topic, one.Key)},
		l.Admin.KeepLeftover(ctx, one)
}

// loss describes the records that a change of a topic's settings may expire now, or returns "".
func (l Leftovers) loss(ctx context.Context, topic string, from, to map[string]string) (string, error) {
	expiries, err := expiry.OfTopic(ctx, l.Admin, kafka.Topic{Name: topic, Config: from}, to, false)
	for _, e := range expiries {
		if e.Records > 0 || e.Unknown != "" {
			return e.String(), nil
		}
	}
	return "", err
}
