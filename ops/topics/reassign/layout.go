package reassign

import (
	"cmp"
	"slices"

	"weir/provision/kafka/cluster"
)

// layout holds the placement of replicas while a plan is made.
type layout struct {
	targets         []int32
	racks           map[int32]string // none where brokers have none
	parts           []*part
	topics          []*topicLayout // the same parts
	of              map[string]*topicLayout
	replicas, leads tally
}

// ofTopic has the partitions of one topic.
type topicLayout struct {
	name  string
	parts []*part
	// stuck has the brokers between which none of them can move a replica: looking again takes most of a plan's time.
	stuck map[pair]bool
}

// pair has two brokers.
type pair struct{ from, to int32 }

// part is one partition.
type part struct {
	cluster.Partition
	from, to []int32
	// want is the number of replicas that it is to have.
	want int
}

// tally counts by broker: of each topic, and of all together. What one topic takes of
// its brokers should be even, whatever others take.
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

// compare puts the broker that has less of a topic first, then the one that has less.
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
	l.of[p.Topic].parts = append(l.of[p.Topic].parts, one)
}

// moves returns the partitions whose replicas the layout changes.
func (l *layout) moves() (moves []Move) {
	for _, p := range l.parts {
		if !slices.Equal(p.from, p.to) {
			moves = append(moves, Move{Topic: p.Topic, ID: p.ID, From: p.from, To: p.to, topicID: p.TopicID})
		}
	}
	return moves
}

// place brings a partition to its number of replicas.
func (l *layout) place(p *part) {
	for len(p.to) > p.want {
		l.drop(p)
	}
	for len(p.to) < p.want {
		id := l.nextBroker(p)
		p.to = append(p.to, id)
		l.replicas.add(p.Topic, id, 1)
	}
	if p.to[0] == p.from[0] {
		return
	}
	// The preferred leader goes: another takes its place, one in sync where there is.
	inSync := func(id int32) bool { return slices.Contains(p.to, id) && slices.Contains(p.ISR, id) }
	if !slices.ContainsFunc(p.to, inSync) {
		inSync = func(id int32) bool { return slices.Contains(p.to, id) }
	}
	l.lead(p, l.leastLoaded(l.leads, p.Topic, inSync))
}

// fresh returns the broker for one more replica: one in the rack with the fewest replicas of
// the partition.
func (l *layout) nextBroker(p *part) int32 {
	crowd := len(p.to)
	free := func(id int32) bool { return !slices.Contains(p.to, id) }
	for _, id := range l.targets {
		if free(id) {
			crowd = min(crowd, l.rackPeers(p, id))
		}
	}
	return l.leastLoaded(l.replicas, p.Topic, func(id int32) bool { return free(id) && l.rackPeers(p, id) == crowd })
}

// crowd returns the number of a partition's other replicas in the same rack as a broker.
func (l *layout) rackPeers(p *part, id int32) (n int) {
	for _, other := range p.to {
		if other != id && l.racks[id] != "" && l.racks[other] == l.racks[id] {
			n++
		}
	}
	return n
}

// drop takes away a replica that is not the preferred leader: one that is not in
// sync first, then one that shares its rack, then that of the fullest broker.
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

// lead puts a replica first.
func (l *layout) lead(p *part, id int32) {
	rest := slices.DeleteFunc(slices.Clone(p.to), func(other int32) bool { return other == id })
	p.to = append([]int32{id}, rest...)
	l.leads.add(p.Topic, id, 1)
}

// least returns the target with the lowest count, of those for which the condition holds.
func (l *layout) leastLoaded(t tally, topic string, condition func(int32) bool) int32 {
	fit := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return !condition(id) })
	return slices.MinFunc(fit, func(a, b int32) int { return cmp.Or(t.compare(topic, a, b), cmp.Compare(a, b)) })
}
