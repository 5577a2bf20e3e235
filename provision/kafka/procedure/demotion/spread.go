package demotion

import (
	"cmp"
	"iter"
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
	topics, brokers := linkChoices(choices)
	var s search
	for _, t := range topics {
		for s.step(t.nodes) {
		}
		t.settle()
	}
	shiftDirectly(topics, brokers)
	for _, s.shallow = range []bool{true, false} {
		for s.step(brokers) {
		}
	}
}

// shiftDirectly passes single leaderships from brokers above the mean to those below it. That leaves few chains to search
// for, each of which can take a pass over all partitions.
func shiftDirectly(topics []*topicChoices, brokers []*node) {
	sum := 0
	for _, b := range brokers {
		sum += b.leads
	}
	for _, t := range topics {
		for _, from := range t.nodes {
			for _, c := range from.choices {
				i := slices.IndexFunc(c.nodes, func(to *node) bool {
					giver, taker := from.total.leads, to.total.leads
					return from.leads > to.leads && giver-taker > 1 && giver*len(brokers) > sum && taker*len(brokers) < sum
				})
				if c.nodes[0] == from && i > 0 {
					c.nodes[i].via = c
					shiftWithinTopic(from, c.nodes[i])
				}
			}
		}
	}
}

// topicChoices holds the brokers that can lead a topic's choices.
type topicChoices struct {
	nodes []*node
	// least is the lowest count among the nodes, once the topic is even.
	least int
}

func (t *topicChoices) settle() {
	t.least = math.MaxInt
	for _, n := range t.nodes {
		t.least = min(t.least, n.leads)
	}
}

// node is a broker within a topic, or across all topics. The nodes are linked in advance, because map lookups would take
// most of the time of a search.
type node struct {
	broker int32
	leads  int
	// Within a topic, choices has those with several brokers that include this one, and total is the node across all topics.
	topic   *topicChoices
	choices []*linkedChoice
	total   *node
	// Across all topics, within has the broker's nodes with choices.
	within []*node
	// seen is the number of the last search that reached the node. Within a topic, it did so by taking over the choice via.
	// Across all topics, the node gains a leadership at the node gain, which the node loss gives up.
	seen       int
	via        *linkedChoice
	gain, loss *node
}

// linkedChoice has the brokers of a choice, and their nodes in the same order.
type linkedChoice struct {
	brokers []int32
	nodes   []*node
}

// linkChoices returns the topics and the brokers that have a choice.
func linkChoices(choices []Choice) (topics []*topicChoices, brokers []*node) {
	type key struct {
		topic  *topicChoices
		broker int32
	}
	byName, nodes := map[string]*topicChoices{}, map[key]*node{}
	find := func(t *topicChoices, id int32) *node {
		if nodes[key{t, id}] == nil {
			nodes[key{t, id}] = &node{broker: id, topic: t}
		}
		return nodes[key{t, id}]
	}
	for _, c := range choices {
		if byName[c.Topic] == nil {
			byName[c.Topic] = &topicChoices{}
		}
		t, linked := byName[c.Topic], &linkedChoice{brokers: c.Brokers}
		find(t, c.Brokers[0]).leads++
		find(nil, c.Brokers[0]).leads++
		if len(c.Brokers) == 1 {
			continue
		}
		if len(t.nodes) == 0 {
			topics = append(topics, t)
		}
		for _, id := range c.Brokers {
			n := find(t, id)
			if n.total == nil {
				n.total, t.nodes = find(nil, id), append(t.nodes, n)
			}
			n.choices, linked.nodes = append(n.choices, linked), append(linked.nodes, n)
		}
	}
	for _, t := range topics {
		for _, n := range t.nodes {
			if n.total.within = append(n.total.within, n); len(n.total.within) == 1 {
				brokers = append(brokers, n.total)
			}
		}
	}
	return topics, brokers
}

// search numbers its attempts. Whatever a failed attempt has reached is a dead end for the later ones too, until all have failed.
type search struct {
	number int
	failed map[int]bool
	// shallow limits a chain to one link at a time within each topic, which is much faster and finds most chains.
	shallow bool
}

// step transfers one leadership to a node whose count is at least two lower, and reports whether it could. If the two
// share no partition, it searches for a chain of brokers that each gain one leadership and pass on another.
func (s *search) step(nodes []*node) bool {
	if len(s.failed) > 0 && s.attempt(nodes) {
		return true
	}
	s.failed = map[int]bool{} // earlier steps may have opened a dead end
	return s.attempt(nodes)
}

func (s *search) attempt(nodes []*node) bool {
	slices.SortFunc(nodes, func(a, b *node) int { return cmp.Or(cmp.Compare(b.leads, a.leads), cmp.Compare(a.broker, b.broker)) })
	for _, first := range nodes {
		if first.leads-nodes[len(nodes)-1].leads <= 1 {
			return false
		}
		s.number++
		reach, shift := s.withinTopic, shiftWithinTopic
		if first.topic == nil {
			reach, shift = s.acrossTopics, shiftAcrossTopics
		}
		for last := range reach(first) {
			if first.leads-last.leads > 1 {
				shift(first, last)
				return true
			}
		}
		s.failed[s.number] = true
	}
	return false
}

// visit reports whether the current attempt reaches a node for the first time, and it is no dead end.
func (s *search) visit(n *node) bool {
	if n.seen == s.number || s.failed[n.seen] {
		return false
	}
	n.seen = s.number
	return true
}

// acrossTopics yields the brokers to which first can pass a leadership without unbalancing a topic.
func (s *search) acrossTopics(first *node) iter.Seq[*node] {
	return func(yield func(*node) bool) {
		if !s.visit(first) {
			return
		}
		for reached := []*node{first}; len(reached) > 0; reached = reached[1:] {
			for _, from := range reached[0].within {
				if from.leads <= from.topic.least {
					continue
				}
				for to := range s.withinTopic(from) {
					if from.leads <= to.leads || !s.visit(to.total) {
						continue
					}
					if to.total.gain, to.total.loss, reached = to, from, append(reached, to.total); !yield(to.total) {
						return
					}
				}
			}
		}
	}
}

// withinTopic yields the nodes at the end of the chains that use only one topic.
func (s *search) withinTopic(first *node) iter.Seq[*node] {
	return func(yield func(*node) bool) {
		if !s.visit(first) {
			return
		}
		for reached := []*node{first}; len(reached) > 0; reached = reached[1:] {
			for _, c := range reached[0].choices {
				if c.nodes[0] != reached[0] {
					continue
				}
				for _, to := range c.nodes[1:] {
					if !s.visit(to) {
						continue
					}
					if to.via = c; !yield(to) {
						return
					}
					if !s.shallow {
						reached = append(reached, to)
					}
				}
			}
		}
	}
}

func shiftAcrossTopics(first, last *node) {
	for ; last != first; last = last.loss.total {
		shiftWithinTopic(last.loss, last.gain)
	}
}

// shiftWithinTopic walks the chain from last back to first, and chooses each broker for the partition through which it was reached.
func shiftWithinTopic(first, last *node) {
	first.leads, first.total.leads = first.leads-1, first.total.leads-1
	last.leads, last.total.leads = last.leads+1, last.total.leads+1
	for last != first {
		c := last.via
		before := c.nodes[0]
		moveFirst(c.brokers, last.broker)
		moveFirst(c.nodes, last)
		last = before
	}
}

// moveFirst moves a broker to the front in place, if the list has it.
func moveFirst[T comparable](brokers []T, id T) {
	if i := slices.Index(brokers, id); i > 0 {
		copy(brokers[1:], brokers[:i])
		brokers[0] = id
	}
}
