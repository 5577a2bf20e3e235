package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// Throttle is a throttle or a cordon of a run.
type Throttle = throttle.Throttle

// throttles returns the throttles for a set of moves. All current replicas are throttled as leaders, because
// any of them may lead, and the new replicas are throttled as followers. Unregistered brokers are skipped.
func throttles(moves []Move, rate int64, registered map[int32]string) []Throttle {
	leaders, followers := map[string][]string{}, map[string][]string{}
	brokers := map[int32]bool{}
	for _, m := range moves {
		if len(m.Added()) == 0 {
			continue // no data is copied, so no throttle is needed
		}
		for _, id := range m.From {
			leaders[m.Topic] = append(leaders[m.Topic], fmt.Sprintf("%d:%d", m.ID, id))
			brokers[id] = true
		}
		for _, id := range m.Added() {
			followers[m.Topic] = append(followers[m.Topic], fmt.Sprintf("%d:%d", m.ID, id))
			brokers[id] = true
		}
	}
	var all []Throttle
	for _, id := range slices.Sorted(maps.Keys(brokers)) {
		if _, ok := registered[id]; ok {
			value := strconv.FormatInt(rate, 10)
			all = append(all, Throttle{Broker: id, Name: adminapi.LeaderRate, Value: value}, Throttle{Broker: id, Name: adminapi.FollowerRate, Value: value})
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(leaders)) {
		all = append(all,
			Throttle{Topic: topic, Name: adminapi.LeaderReplicas, Value: strings.Join(leaders[topic], ",")},
			Throttle{Topic: topic, Name: adminapi.FollowerReplicas, Value: strings.Join(followers[topic], ",")})
	}
	return all
}

// current is like [throttle.Read], but retries on errors.
func current(ctx context.Context, s *Session, group []Throttle) (values throttle.Values, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		values, err = throttle.Read(ctx, s, group)
		return err
	}, nil)
	return values, err
}

// claim returns the wanted throttles that the run must set, and later remove. A topic's wildcard already covers
// the moves and stays in place. So do the replicas of a rebuild. Any other existing value belongs to someone else and is an error.
func (r Run) claim(ctx context.Context, wanted []Throttle) (ours []Throttle, err error) {
	var conflicts []string
	next := "to keep the existing throttles, pass --throttle 0; if they are left over from an earlier reassignment, run `ops topic reassign --remove-throttles`"
	for _, group := range throttle.Groups(wanted) {
		existing, err := current(ctx, r.Session, group)
		if err != nil {
			return nil, err
		}
		for _, t := range group {
			found := t
			found.Value = existing.Of(t)
			switch {
			case found.Value == "" || r.Log.holds(found):
				ours = append(ours, t)
			case found.Value == adminapi.AllReplicas:
			default:
				conflicts = append(conflicts, fmt.Sprintf("%s is %q", t, found.Value))
				if declared(r.Session.Cluster, t) {
					next = `set the throttled replicas to "*" in the stack file, or pass --throttle 0 to use the existing throttles`
				}
			}
		}
	}
	if len(conflicts) > 0 {
		return nil, hint.Wrap(fmt.Errorf("conflicting throttles are already set: %s", strings.Join(conflicts, ", ")), "%s", next)
	}
	return ours, nil
}

// declared reports whether the stack file gives the setting a value.
func declared(c inventory.Cluster, t Throttle) bool {
	if t.Topic == "" {
		return t.Broker == throttle.AllBrokers && c.Kafka.Throttles[t.Name] != ""
	}
	return slices.ContainsFunc(c.Topics, func(d inventory.Topic) bool { return d.Name == t.Topic && d.Config[t.Name] != "" })
}

// release removes throttles and cordons of the run. Settings that cannot be removed now stay on record for a later run. A
// broker that is down is not an error: only the broker itself accepts changes to its settings.
func (r Run) release(ctx context.Context, all []Throttle) error {
	if len(all) == 0 {
		return nil
	}
	view, unknown := r.viewOnce(context.WithoutCancel(ctx))
	var reachable, deferred []Throttle
	for _, t := range all {
		if r.outlastsDrain(ctx, t) {
			continue
		}
		if _, live := view.Brokers[t.Broker]; live || t.Topic != "" || unknown != nil {
			reachable = append(reachable, t)
		} else if r.isMember(view, t.Broker) {
			deferred = append(deferred, t)
		}
	}
	for _, group := range throttle.Groups(deferred) {
		r.OnResult(fmt.Sprintf("broker %d is down, so its throttle or cordon cannot be removed; once the broker is back online, run "+hint.DirectRepair, group[0].Broker))
	}
	left, err := throttle.Remove(ctx, r.Session, reachable)
	return errors.Join(err, r.Log.hold(all, append(left, deferred...)))
}

// isMember reports whether a broker that is down still belongs to the cluster. A broker added by an unfinished update is not in the inventory.
func (r Run) isMember(v cluster.View, id int32) bool {
	return slices.Contains(slices.Collect(maps.Values(r.Session.Cluster.Kafka.Brokers)), id) ||
		slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })
}
