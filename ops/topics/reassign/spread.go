package reassign

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// allowed says whether a topic may give something of one broker's to another.
type allowed func(topic string, from, to int32) bool

// step gives something of these topics on where two brokers differ by more than one, as far as it may.
type step func(among []*topicLayout, count map[int32]int, may allowed) bool

// evenOf has a step made until no two brokers differ by more than one in what they have
// of a topic.
func evenTopic(one *topicLayout, t tally, more step) {
	for more([]*topicLayout{one}, t.of[one.name], func(string, int32, int32) bool { return true }) {
	}
}

// even does so for all topics; then for what brokers have in all, as far as every topic
// stays even.
func (l *layout) even(t tally, more step) {
	for _, one := range l.topics {
		evenTopic(one, t, more)
	}
	for more(l.topics, t.all, func(topic string, from, to int32) bool { return t.of[topic][from] > t.of[topic][to] }) {
	}
}

// spread moves replicas from full brokers to empty ones.
func (l *layout) spread() { l.even(l.replicas, l.replicaStep) }

// spreadRacks moves replicas that share a rack to racks that have fewer of the partition.
func (l *layout) spreadRacks() {
	for _, p := range l.parts {
		for l.moveToBetterRack(p) {
		}
	}
}

// parted moves one such replica, the preferred leader last; false where none is better
// off elsewhere.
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

// crowds says that a swap would put more replicas of the partition into one rack.
func (l *layout) crowds(p *part, out, in int32) bool {
	shared := l.rackPeers(p, in)
	if l.racks[in] != "" && l.racks[in] == l.racks[out] {
		shared-- // which goes
	}
	return shared > l.rackPeers(p, out)
}

// spreadLeads makes others the first replica. No data moves for it.
func (l *layout) spreadLeads() { l.even(l.leads, l.leaderStep) }

// spreadLost does so for the topics that lose a preferred leader with a broker.
func (l *layout) spreadLost() {
	for _, p := range l.parts {
		if !slices.Contains(l.targets, p.from[0]) {
			evenTopic(l.of[p.Topic], l.leads, l.leaderStep)
		}
	}
}

// fullest returns the targets, those with the highest count first.
func (l *layout) fullest(count map[int32]int) []int32 {
	return slices.SortedFunc(slices.Values(l.targets), func(a, b int32) int {
		return cmp.Or(cmp.Compare(count[b], count[a]), cmp.Compare(a, b))
	})
}

// pass moves one replica to a broker that has at least two fewer.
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

// passOf moves one replica of a topic.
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

// passes says that a partition can move a replica, and crowds no rack by that.
func (l *layout) canSwap(p *part, route pair) bool {
	return slices.Contains(p.to, route.from) && !slices.Contains(p.to, route.to) && !l.crowds(p, route.from, route.to)
}

func (l *layout) swap(p *part, out, in int32) {
	p.to = slices.Clone(p.to)
	at := slices.Index(p.to, out)
	p.to[at] = in
	maps.DeleteFunc(l.of[p.Topic].stuck, func(route pair, _ bool) bool { return l.canSwap(p, route) })
	l.replicas.add(p.Topic, out, -1)
	l.replicas.add(p.Topic, in, 1)
	if at == 0 {
		l.leads.add(p.Topic, out, -1)
		l.leads.add(p.Topic, in, 1)
	}
}

// hand gives one lead to a broker that has at least two fewer. Where the two share no
// partition, others between them give one on for each that they get.
func (l *layout) leaderStep(among []*topicLayout, count map[int32]int, may allowed) bool {
	byCount := l.fullest(count)
	for _, first := range byCount {
		if count[first]-count[byCount[len(byCount)-1]] <= 1 {
			return false
		}
		by := map[int32]*part{first: nil} // the partition by which a broker gets one
		for reached := []int32{first}; len(reached) > 0; reached = reached[1:] {
			at := reached[0]
			for p := range led(among, at) {
				for _, id := range p.to[1:] {
					if _, seen := by[id]; seen || !may(p.Topic, at, id) {
						continue
					}
					by[id] = p
					if count[first]-count[id] > 1 {
						l.shiftLeaders(by, id, first)
						return true
					}
					reached = append(reached, id)
				}
			}
		}
	}
	return false
}

// led yields the partitions whose first replica a broker has.
func led(among []*topicLayout, by int32) iter.Seq[*part] {
	return func(yield func(*part) bool) {
		for _, t := range among {
			for _, p := range t.parts {
				if p.to[0] == by && !yield(p) {
					return
				}
			}
		}
	}
}

// giveOn makes each broker on the way from most to last the leader of the partition by
// which it was reached.
func (l *layout) shiftLeaders(by map[int32]*part, last, first int32) {
	for last != first {
		p := by[last]
		before := p.to[0]
		l.leads.add(p.Topic, before, -1)
		l.lead(p, last)
		last = before
	}
}
