package reassign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/connection"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/ui/table"
	"weir/provision/broker"
	"weir/provision/hint"
	"weir/provision/inventory"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Throttle is a config that a run has set to slow down its moves or to cordon a broker. It is removed only if
// it still has the same value, so later changes by others are preserved.
type Throttle struct {
	// Topic is the topic that the config applies to. If it is empty, the config applies to Broker.
	Topic  string `json:"topic,omitempty"`
	Broker int32  `json:"broker"`
	Name   string `json:"name"`
	Value  string `json:"value"`
}

func (t Throttle) subject() config.Subject {
	if t.Topic != "" {
		return config.Subject{Topic: true, Name: t.Topic}
	}
	return config.Subject{Name: strconv.Itoa(int(t.Broker)), Broker: t.Broker}
}

func (t Throttle) String() string { return fmt.Sprintf("%s on %s", t.Name, t.subject()) }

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
			all = append(all, Throttle{Broker: id, Name: broker.LeaderRate, Value: value}, Throttle{Broker: id, Name: broker.FollowerRate, Value: value})
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(leaders)) {
		all = append(all,
			Throttle{Topic: topic, Name: broker.LeaderReplicas, Value: strings.Join(leaders[topic], ",")},
			Throttle{Topic: topic, Name: broker.FollowerReplicas, Value: strings.Join(followers[topic], ",")})
	}
	return all
}

// currentValues returns the values that are set directly on the group's topic or broker, by name, for the
// throttles in group.
func currentValues(ctx context.Context, s *connection.Session, group []Throttle) (map[string]string, error) {
	own, names := "broker", make([]string, len(group))
	if group[0].Topic != "" {
		own = "topic"
	}
	for i, t := range group {
		names[i] = t.Name
	}
	found, err := config.Get(ctx, s, group[0].subject(), names...)
	values := map[string]string{}
	for _, one := range found {
		if one.Source == own && one.Value != "" {
			values[one.Name] = one.Value
		}
	}
	return values, err
}

// current is like now, but retries on errors.
func current(ctx context.Context, s *connection.Session, group []Throttle) (values map[string]string, err error) {
	err = rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		if values, err = currentValues(ctx, s, group); topicDeleted(err) {
			return nil
		}
		return err
	}, nil)
	return values, err
}

// allReplicas is the value of a topic's throttled replicas that covers all of them.
const allReplicas = "*"

// claim returns the wanted throttles that the run must set, and later remove. A topic's wildcard already covers
// the moves and stays in place. Any other existing value belongs to someone else and is an error.
func (r Run) claim(ctx context.Context, wanted []Throttle) (ours []Throttle, err error) {
	var conflicts []string
	next := "to keep the existing throttles, pass --throttle 0; if they are left over from an earlier reassignment, run `ops topic reassign --remove-throttles`"
	for _, group := range bySubject(wanted) {
		existing, err := current(ctx, r.Session, group)
		if err != nil {
			return nil, err
		}
		for _, t := range group {
			found := t
			found.Value = existing[t.Name]
			switch {
			case found.Value == "" || r.Log.holds(found):
				ours = append(ours, t)
			case found.Value == allReplicas:
			default:
				conflicts = append(conflicts, fmt.Sprintf("%s is %s", t, table.Clean(found.Value)))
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
	return slices.ContainsFunc(c.Topics, func(d inventory.Topic) bool { return d.Name == t.Topic && d.Config[t.Name] != "" })
}

// bySubject groups throttles by topic or broker, preserving their order. Each group must be changed in one
// request: Kafka does a read-modify-write of the whole config, so one of two concurrent requests would be lost.
func bySubject(all []Throttle) [][]Throttle {
	var groups [][]Throttle
	for _, t := range all {
		i := slices.IndexFunc(groups, func(g []Throttle) bool { return g[0].subject() == t.subject() })
		if i < 0 {
			groups = append(groups, []Throttle{t})
		} else {
			groups[i] = append(groups[i], t)
		}
	}
	return groups
}
