package reassign

import (
	"cmp"
	"maps"
	"slices"
)

// allowed reports whether a replica or leadership of topic may move from one broker to another.
type allowed func(topic string, from, to int32) bool

// step makes one allowed move among the given topics, between two brokers whose counts differ by more than one.
// It reports whether it found such a move.
type step func(among []*topicLayout, count map[int32]int, may allowed) bool

// evenTopic repeats a step until the brokers' counts for a topic differ by at most one.
func evenTopic(one *topicLayout, t tally, more step) {
	for more([]*topicLayout{one}, t.of[one.name], func(string, int32, int32) bool { return true }) {
	}
}

// even balances each topic. It then balances the total counts as far as possible without unbalancing any topic.
func (l *layout) even(t tally, more step) {
	for _, one := range l.topics {
		evenTopic(one, t, more)
	}
	for more(l.topics, t.all, func(topic string, from, to int32) bool { return t.of[topic][from] > t.of[topic][to] }) {
	}
}

// spread balances the replica counts across brokers.
func (l *layout) spread() { l.even(l.replicas, l.replicaStep) }

// spreadRacks moves replicas that share a rack to racks with fewer replicas of the same partition.
func (l *layout) spreadRacks() {
	for _, p := range l.parts {
		for l.moveToBetterRack(p) {
		}
	}
}

// moveToBetterRack moves one replica to a less crowded rack, trying the preferred leader last. It returns false
// if no replica can be improved.
func (l *layout) moveToBetterRack(p *part) bool {
	for _, out := range slices.Backward(p.to) {
		rest := &part{Partition: p.Partition, to: slices.DeleteFunc(slices.Clone(p.to), func(id int32) bool { return id == out })}
		better := func(id int32) bool {
			return !slices.Contains(p.to, id) && l.rackPeers(rest, id) < l.rackPeers(rest, out)
		}
		if slices.ContainsFunc(l.targets, better) {
			l.swap(p, out, l.leastLoaded(l.replicas, p.Topic, better))
			return true
		}
	}
	return false
}

// crowds reports whether swapping out for in would put more of the partition's replicas into one rack.
func (l *layout) crowds(p *part, out, in int32) bool {
	shared := l.rackPeers(p, in)
	if l.racks[in] != "" && l.racks[in] == l.racks[out] {
		shared-- // don't count the replica that is being replaced
	}
	return shared > l.rackPeers(p, out)
}

// fullest returns the target brokers in descending order of count.
func (l *layout) fullest(count map[int32]int) []int32 {
	return slices.SortedFunc(slices.Values(l.targets), func(a, b int32) int {
		return cmp.Or(cmp.Compare(count[b], count[a]), cmp.Compare(a, b))
	})
}

// replicaStep moves one replica to a broker that has at least two fewer replicas than the source broker.
func (l *layout) replicaStep(among []*topicLayout, count map[int32]int, may allowed) bool {
	byCount := l.fullest(count)
	for _, full := range byCount {
		for _, empty := range slices.Backward(byCount) {
			if count[full]-count[empty] <= 1 {
				break
			}
			for _, t := range among {
				if may(t.name, full, empty) && l.moveTopicReplica(t, pair{full, empty}) {
					return true
				}
			}
		}
	}
	return false
}

// moveTopicReplica moves one replica of t between the given brokers, and reports whether that was possible.
func (l *layout) moveTopicReplica(t *topicLayout, route pair) bool {
	if t.stuck[route] {
		return false
	}
	for _, p := range t.parts {
		if l.canSwap(p, route) {
			l.swap(p, route.from, route.to)
			return true
		}
	}
	t.stuck[route] = true
	return false
}

// canSwap reports whether the partition can move a replica between the given brokers without worsening its rack
// distribution.
func (l *layout) canSwap(p *part, route pair) bool {
	return slices.Contains(p.to, route.from) && !slices.Contains(p.to, route.to) && !l.crowds(p, route.from, route.to)
}

func (l *layout) swap(p *part, out, in int32) {
	p.to = slices.Clone(p.to)
	at := slices.Index(p.to, out)
	p.to[at] = in
	l.changes++
	maps.DeleteFunc(l.of[p.Topic].stuck, func(route pair, _ bool) bool { return l.canSwap(p, route) })
	l.replicas.add(p.Topic, out, -1)
	l.replicas.add(p.Topic, in, 1)
	if at == 0 {
		l.leads.add(p.Topic, out, -1)
		l.leads.add(p.Topic, in, 1)
	}
}
