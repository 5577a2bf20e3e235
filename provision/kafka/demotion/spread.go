package demotion

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
)

// Choice lists the brokers that may be the preferred leader of one partition.
type Choice struct {
	Topic string
	// Brokers starts with the chosen one, and must not be empty. With a single broker, the partition only counts as its load.
	Brokers []int32
}

// Spread reorders the brokers of the choices in place, until each topic's leaders are as even as possible. It then evens out
// the totals as far as that unbalances no topic. An even leadership stays unchanged.
func Spread(choices []Choice) {
	total, byName, brokers := map[int32]int{}, map[string]*topicChoices{}, map[int32]bool{}
	var topics []*topicChoices
	for _, c := range choices {
		t := byName[c.Topic]
		if t == nil {
			t = &topicChoices{leads: map[int32]int{}}
			byName[c.Topic] = t
		}
		t.leads[c.Brokers[0]]++
		total[c.Brokers[0]]++
		if len(c.Brokers) == 1 {
			continue
		}
		if t.open = append(t.open, c.Brokers); len(t.open) == 1 {
			topics = append(topics, t)
		}
		for _, id := range c.Brokers {
			brokers[id] = true
		}
	}
	s := spreader{slices.Sorted(maps.Keys(brokers)), total}
	for _, t := range topics {
		for s.step([]*topicChoices{t}, t.leads) {
		}
		t.settle()
	}
	for len(topics) > 0 && s.step(topics, total) {
	}
}

// topicChoices holds a topic's leader counts, and its choices that have several brokers.
type topicChoices struct {
	leads map[int32]int
	open  [][]int32
	// settled is true once the topic is even, and least is then the lowest count of a broker in open.
	settled bool
	least   int
}

func (t *topicChoices) settle() {
	t.settled, t.least = true, math.MaxInt
	for _, id := range slices.Concat(t.open...) {
		t.least = min(t.least, t.leads[id])
	}
}

// allows reports whether a broker may pass a leadership to one that has the given count.
func (t *topicChoices) allows(from int32, count int) bool { return !t.settled || t.leads[from] > count }

type spreader struct {
	brokers []int32
	total   map[int32]int
}

// node is a broker within a topic.
type node struct {
	topic  *topicChoices
	broker int32
}

// search records how it has reached each broker. Whatever a failed search has reached is a dead end for the next ones too.
type search struct {
	// source holds the topic in which a broker gains a leadership, and the broker that loses one there.
	source map[int32]node
	// choice holds the choice that a broker takes over within a topic.
	choice map[node][]int32
}

// step transfers one leadership to a broker whose count is at least two lower, and reports whether it could. If the two
// brokers share no partition, it searches for a chain of brokers that each gain one leadership and pass on another.
func (s spreader) step(among []*topicChoices, count map[int32]int) bool {
	byCount := slices.SortedStableFunc(slices.Values(s.brokers), func(a, b int32) int { return cmp.Compare(count[b], count[a]) })
	found := search{map[int32]node{}, map[node][]int32{}}
	for _, first := range byCount {
		if count[first]-count[byCount[len(byCount)-1]] <= 1 {
			return false
		}
		for id := range found.acrossTopics(among, first) {
			if count[first]-count[id] > 1 {
				s.shift(found, id, first)
				return true
			}
		}
	}
	return false
}

// acrossTopics yields the brokers to which first can pass a leadership.
func (s search) acrossTopics(among []*topicChoices, first int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		if _, seen := s.source[first]; seen {
			return
		}
		s.source[first] = node{}
		for reached := []int32{first}; len(reached) > 0; reached = reached[1:] {
			for _, t := range among {
				from := node{t, reached[0]}
				if !t.allows(from.broker, t.least) {
					continue
				}
				for id := range s.withinTopic(from) {
					if _, seen := s.source[id]; seen || !t.allows(from.broker, t.leads[id]) {
						continue
					}
					if s.source[id], reached = from, append(reached, id); !yield(id) {
						return
					}
				}
			}
		}
	}
}

// withinTopic yields the brokers at the end of the chains that use only one topic.
func (s search) withinTopic(from node) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		if _, seen := s.choice[from]; seen {
			return
		}
		s.choice[from] = nil
		for reached := []int32{from.broker}; len(reached) > 0; reached = reached[1:] {
			for _, brokers := range from.topic.open {
				if brokers[0] != reached[0] {
					continue
				}
				for _, id := range brokers[1:] {
					to := node{from.topic, id}
					if _, seen := s.choice[to]; seen {
						continue
					}
					if s.choice[to], reached = brokers, append(reached, id); !yield(id) {
						return
					}
				}
			}
		}
	}
}

// shift walks the chain from last back to first, and chooses each broker for the partition through which it was reached.
func (s spreader) shift(found search, last, first int32) {
	s.total[first]--
	s.total[last]++
	for last != first {
		from := found.source[last]
		from.topic.leads[from.broker]--
		from.topic.leads[last]++
		for last != from.broker {
			brokers := found.choice[node{from.topic, last}]
			before := brokers[0]
			moveFirst(brokers, last)
			last = before
		}
	}
}

// moveFirst moves a broker to the front in place, if the list has it.
func moveFirst(brokers []int32, id int32) {
	if i := slices.Index(brokers, id); i > 0 {
		copy(brokers[1:], brokers[:i])
		brokers[0] = id
	}
}
