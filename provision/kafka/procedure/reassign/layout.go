package reassign

import (
	"cmp"
	"slices"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
)

// layout holds the replica placement during planning.
type layout struct {
	targets         []int32
	racks           map[int32]string // empty if the brokers have no racks
	parts           []*part
	topics          []*topicLayout // the same partitions, grouped by topic
	of              map[string]*topicLayout
	replicas, leads tally
	// splitDemoted is [cluster.View.SplitDemoted].
	splitDemoted func([]int32) (others, demoted []int32)
	// avoided is [cluster.View.Avoided], and space tracks the free space, for [layout.nextBroker].
	avoided func(int32) bool
	space   space
	// fixed holds the preferred leaders of the partitions that were dropped from parts.
	fixed []demotion.Choice
	// changes counts the replica moves and leader changes so far.
	changes int
}

// topicLayout holds the partitions of one topic.
type topicLayout struct {
	name  string
	parts []*part
	// stuck caches the broker pairs between which no replica of this topic can move. Rechecking them would
	// dominate the planning time.
	stuck map[pair]bool
	// counts caches [balancer.replicaCounts].
	counts []int32
}

// pair is a source and a target broker.
type pair struct{ from, to int32 }

// part is a partition with its current and planned replicas.
type part struct {
	cluster.Partition
	from, to []int32
	// want is the target replication factor.
	want  int
	topic *topicLayout
	weight
}

// tally holds per-broker counts, both by topic and in total. Each topic should be spread evenly on its own,
// regardless of other topics.
type tally struct {
	all map[int32]int
	of  map[string]map[int32]int
}

func newTally() tally { return tally{map[int32]int{}, map[string]map[int32]int{}} }

func (t tally) add(topic string, id int32, n int) {
	if t.of[topic] == nil {
		t.of[topic] = map[int32]int{}
	}
	t.of[topic][id] += n
	t.all[id] += n
}

// compare orders brokers by their count for the topic, and then by their total count.
func (t tally) compare(topic string, a, b int32) int {
	return cmp.Or(cmp.Compare(t.of[topic][a], t.of[topic][b]), cmp.Compare(t.all[a], t.all[b]))
}

func (l *layout) add(p cluster.Partition, replicas int) {
	one := &part{Partition: p, from: p.Replicas, want: cmp.Or(replicas, len(p.Replicas))}
	for _, id := range p.Replicas {
		if slices.Contains(l.targets, id) {
			one.to = append(one.to, id)
			l.replicas.add(p.Topic, id, 1)
		}
	}
	if len(one.to) > 0 && one.to[0] == p.Replicas[0] {
		l.leads.add(p.Topic, one.to[0], 1)
	}
	l.parts = append(l.parts, one)
	if l.of[p.Topic] == nil {
		l.of[p.Topic] = &topicLayout{name: p.Topic, stuck: map[pair]bool{}}
		l.topics = append(l.topics, l.of[p.Topic])
	}
	one.topic = l.of[p.Topic]
	one.topic.parts = append(one.topic.parts, one)
}

// moves returns the partitions whose replicas the layout changes, with the demoted brokers last.
func (l *layout) moves() (moves []Move) {
	for _, p := range l.parts {
		if !slices.Equal(p.from, p.to) {
			p.to = slices.Concat(l.splitDemoted(p.to))
		}
		if !slices.Equal(p.from, p.to) {
			moves = append(moves, Move{Topic: p.Topic, ID: p.ID, From: p.from, To: p.to, topicID: p.TopicID})
		}
	}
	return moves
}

// place adds or removes replicas until a partition has its target replication factor.
func (l *layout) place(p *part) {
	for len(p.to) > p.want {
		l.drop(p)
	}
	for len(p.to) < p.want {
		id := l.nextBroker(p)
		p.to = append(p.to, id)
		l.replicas.add(p.Topic, id, 1)
		l.space.take(p, id)
	}
	if p.to[0] == p.from[0] {
		return
	}
	// The preferred leader is being removed. Choose a new one, from the ISR if possible.
	inSync := func(id int32) bool { return slices.Contains(p.to, id) && slices.Contains(p.ISR, id) }
	if !slices.ContainsFunc(p.to, inSync) {
		inSync = func(id int32) bool { return slices.Contains(p.to, id) }
	}
	l.lead(p, l.leastLoaded(l.leads, p.Topic, inSync))
}

// nextBroker returns the broker for an additional replica. Its criteria are, in this order, enough free space, a rack with the fewest
// replicas of the partition, a broker that is not avoided, and the fewest replicas.
func (l *layout) nextBroker(p *part) int32 {
	worse := map[bool]int{true: 1}
	free := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return slices.Contains(p.to, id) })
	return slices.MinFunc(free, func(a, b int32) int {
		return cmp.Or(cmp.Compare(worse[!l.space.fits(p, a)], worse[!l.space.fits(p, b)]), cmp.Compare(l.rackPeers(p, a), l.rackPeers(p, b)),
			cmp.Compare(worse[l.avoided(a)], worse[l.avoided(b)]), l.replicas.compare(p.Topic, a, b), cmp.Compare(a, b))
	})
}

// rackPeers returns how many of a partition's other replicas are in the same rack as broker id.
func (l *layout) rackPeers(p *part, id int32) (n int) {
	for _, other := range p.to {
		if other != id && l.racks[id] != "" && l.racks[other] == l.racks[id] {
			n++
		}
	}
	return n
}

// drop removes one replica other than the preferred leader. It prefers an out-of-sync replica, then one that
// shares a rack with another, then the one on the most loaded broker.
func (l *layout) drop(p *part) {
	worst := slices.MaxFunc(p.to[1:], func(a, b int32) int {
		return cmp.Or(cmp.Compare(missing(p, a), missing(p, b)), cmp.Compare(l.rackPeers(p, a), l.rackPeers(p, b)), l.replicas.compare(p.Topic, a, b), cmp.Compare(a, b))
	})
	p.to = slices.DeleteFunc(p.to, func(id int32) bool { return id == worst })
	l.replicas.add(p.Topic, worst, -1)
}

func missing(p *part, id int32) int {
	if slices.Contains(p.Electable(), id) {
		return 0
	}
	return 1
}

// lead makes a replica the preferred leader.
func (l *layout) lead(p *part, id int32) {
	rest := slices.DeleteFunc(slices.Clone(p.to), func(other int32) bool { return other == id })
	p.to = append([]int32{id}, rest...)
	l.leads.add(p.Topic, id, 1)
}

// changeLeader is like lead, for a partition whose preferred leader is already counted.
func (l *layout) changeLeader(p *part, id int32) {
	if id != p.to[0] {
		l.leads.add(p.Topic, p.to[0], -1)
		l.lead(p, id)
		l.changes++
	}
}

// leastLoaded returns the target broker with the lowest count among those that satisfy condition.
func (l *layout) leastLoaded(t tally, topic string, condition func(int32) bool) int32 {
	fit := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return !condition(id) })
	return slices.MinFunc(fit, func(a, b int32) int { return cmp.Or(t.compare(topic, a, b), cmp.Compare(a, b)) })
}
