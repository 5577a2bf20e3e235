package reassign

import (
	"cmp"
	"iter"
	"math"
	"slices"
)

// The search is bounded by work rather than time, so that a plan does not depend on the host. The unit is one candidate move.
const (
	// maxChainWork bounds the search for one chain. It is enough to try all chains among a dozen partitions.
	maxChainWork = 50_000
	// baseWork and workPerPartition bound a descent.
	baseWork, workPerPartition = 1_000_000, 40
	// maxChain is the number of moves in the longest chain.
	maxChain = 8
	// maxChainHosts is for how many of the busiest brokers, apart from the hot ones, chains are tried.
	maxChainHosts = 4
	// maxCopyTargets is how many of the least loaded brokers are considered for a new replica.
	maxCopyTargets = 8
)

// search assigns leaderships to brokers so as to lower the highest loads. Every step relieves one broker, and leaves all
// brokers that it changes below that broker's former load. It does not modify the layout.
type search struct {
	model *trafficModel
	// hosts are the brokers that may lead.
	hosts []*host
	all   []*leadership
	// overhead is the cost of a copy in bytes, apart from its size. Without it, many tiny copies would be preferred to one.
	overhead float64
	// copyTargets are the hosts that may get a new replica in the current step.
	copyTargets []*host
	// path has the tentative moves of the current chain, which must bring every host that it touches to at most bound.
	path  []handover
	bound float64
	work  int
}

// host is a broker during a search.
type host struct {
	id int32
	// demand is the current load, and floor is the part of it that the current chain cannot move.
	demand, floor demand
	// leads has the leaderships that may move, largest first. It does not reflect tentative moves.
	leads []*leadership
	// room is the number of bytes left for new replicas. It is negative if the broker may receive none.
	room float64
}

// leadership is a partition with traffic during a search.
type leadership struct {
	part   *part
	demand demand
	bytes  float64
	at     *host
	// replicas are the hosts that can lead without a copy.
	replicas []*host
	mayCopy  bool
	// topic is nil unless the topic is covered.
	topic *coverage
	// decided is true if the current chain has moved it or has chosen to leave it.
	decided bool
}

// coverage tracks the leaders of a covered topic.
type coverage struct {
	all []*leadership
	// spare has the number of leaderships that a host can give up. It omits the hosts that had none to begin with.
	spare map[*host]int
}

func (c *coverage) add(h *host, n int) {
	if c == nil {
		return
	}
	if spare, required := c.spare[h]; required {
		c.spare[h] = spare + n
	}
}

// below reports whether a host has fewer than n leaderships to spare.
func (c *coverage) below(h *host, n int) bool {
	if c == nil {
		return false
	}
	spare, required := c.spare[h]
	return required && spare < n
}

// handover is the move of a leadership.
type handover struct {
	*leadership
	from, to *host
}

func (l *balancer) newSearch() *search {
	s, hosts, topics := &search{model: l.traffic}, map[int32]*host{}, map[*topicLayout]*coverage{}
	for _, id := range l.targets {
		if b := l.loads[id]; !b.demoted {
			hosts[id] = &host{id: id, demand: b.fixed, floor: b.fixed, room: b.safeRoom()}
			s.hosts = append(s.hosts, hosts[id])
		}
	}
	for _, t := range l.traffic.covered {
		topics[t] = &coverage{spare: map[*host]int{}}
		for id, n := range l.leads.of[t.name] {
			if n > 0 && hosts[id] != nil {
				topics[t].spare[hosts[id]] = n - 1
			}
		}
	}
	for _, p := range l.parts {
		if !p.movable || p.demand[0] == 0 && topics[p.topic] == nil || hosts[p.to[0]] == nil {
			continue
		}
		x := &leadership{part: p, demand: p.demand, bytes: p.replicaBytes, at: hosts[p.to[0]], topic: topics[p.topic]}
		for _, id := range p.to {
			if hosts[id] != nil {
				x.replicas = append(x.replicas, hosts[id])
			}
		}
		if x.topic != nil {
			x.topic.all = append(x.topic.all, x)
		}
		x.at.demand, x.at.leads = x.at.demand.plus(x.demand), append(x.at.leads, x)
		s.all, s.overhead = append(s.all, x), s.overhead+p.replicaBytes
	}
	s.overhead = 1 + s.overhead/float64(max(1, len(s.all)))/10
	for _, h := range s.hosts {
		slices.SortStableFunc(h.leads, largestFirst)
		for _, x := range h.leads {
			x.mayCopy = x.bytes <= SmallBatch || h.demand[1]*l.traffic.share[1] >= lightRate
		}
	}
	return s
}

func largestFirst(a, b *leadership) int { return cmp.Compare(b.demand.peak(), a.demand.peak()) }

func (s *search) sortHosts() {
	slices.SortFunc(s.hosts, func(a, b *host) int {
		return cmp.Or(cmp.Compare(b.demand.peak(), a.demand.peak()), cmp.Compare(a.id, b.id))
	})
}

// peaks returns the highest loads in descending order, down to the first that no hot partition explains.
func (s *search) peaks() (all []float64) {
	s.sortHosts()
	for _, h := range s.hosts[:s.model.hot+1] {
		all = append(all, h.demand.peak())
	}
	return all
}

// leaders returns the current host of each leadership.
func (s *search) leaders() (all []*host) {
	for _, x := range s.all {
		all = append(all, x.at)
	}
	return all
}

// descend relieves the hosts above target. It first makes the moves to hosts that stay below it, of which there is at most one for
// each leadership. It then passes load through other hosts, until it finds no improvement or has used up its work. It prefers
// single moves to chains, and leader changes to copies.
func (s *search) descend(target float64, mayCopy bool) {
	limit := math.MaxInt
	sweep := func(busiest int, relieve func(*host) bool) (progress bool) {
		s.sortHosts()
		for _, h := range slices.Clone(s.hosts[:min(busiest, len(s.hosts))]) {
			if h.demand.peak() > target && s.work < limit {
				s.bound, s.copyTargets = h.demand.peak()-s.model.negligible, s.copyTargets[:0]
				progress = relieve(h) || progress
			}
		}
		return progress
	}
	single := func(ceiling float64) func(*host) bool {
		return func(h *host) bool {
			return s.single(h, ceiling, 0) || mayCopy && s.findCopyTargets() && s.single(h, ceiling, target)
		}
	}
	several := func(h *host) bool { return (!mayCopy || s.findCopyTargets()) && (s.chain(h) || s.displace(h)) }
	for sweep(len(s.hosts), single(target)) {
	}
	limit = s.workLimit()
	for sweep(len(s.hosts), single(math.Inf(1))) || sweep(s.model.hot+maxChainHosts, several) {
	}
}

func (s *search) workLimit() int { return s.work + baseWork + workPerPartition*len(s.all) }

func (s *search) findCopyTargets() bool {
	s.sortHosts()
	for _, h := range slices.Backward(s.hosts) {
		if h.room >= 0 && len(s.copyTargets) < maxCopyTargets {
			s.copyTargets = append(s.copyTargets, h)
		}
	}
	return len(s.copyTargets) > 0
}

// copies reports whether a host would need a new replica, and may have it.
func (x *leadership) copies(to *host) bool {
	return x.mayCopy && x.bytes <= to.room && !slices.Contains(x.replicas, to)
}

// single makes the best single move away from a host: the one that lowers the load most, or if there are copy targets, the
// copy that does so most cheaply. The receiver must stay within ceiling, and relief below enough does not count.
func (s *search) single(h *host, ceiling, enough float64) bool {
	var best handover
	load, ceiling := h.demand.peak(), min(ceiling, s.bound)
	bestMerit, copying := 0.0, len(s.copyTargets) > 0
	for _, x := range h.leads {
		if !copying && x.demand.peak() <= bestMerit {
			break // the remaining ones are smaller still
		}
		rest, targets, cost := h.demand.minus(x.demand).peak(), x.replicas, 1.0
		if copying {
			targets, cost = s.copyTargets, x.bytes+s.overhead
		}
		if s.work++; rest > s.bound || load-rest <= bestMerit*cost {
			continue
		}
		for _, to := range targets {
			s.work++
			received := to.demand.plus(x.demand).peak()
			if received > ceiling {
				continue
			}
			if merit := (load - max(rest, received, enough)) / cost; merit > bestMerit && (!copying || x.copies(to)) && !x.topic.below(h, 1) {
				best, bestMerit = handover{x, h, to}, merit
			}
		}
	}
	if best.leadership != nil {
		best.shift(h, best.to)
		best.commit()
	}
	return best.leadership != nil
}

// shift updates the loads for a move.
func (x *leadership) shift(from, to *host) {
	from.demand, to.demand, x.at = from.demand.minus(x.demand), to.demand.plus(x.demand), to
	x.topic.add(from, -1)
	x.topic.add(to, 1)
	if !slices.Contains(x.replicas, from) {
		from.room += x.bytes
	}
	if !slices.Contains(x.replicas, to) {
		to.room -= x.bytes
	}
}

// commit makes a shift permanent.
func (m handover) commit() {
	i := slices.Index(m.from.leads, m.leadership)
	m.from.leads = slices.Delete(m.from.leads, i, i+1)
	i, _ = slices.BinarySearchFunc(m.to.leads, m.leadership, largestFirst)
	m.to.leads = slices.Insert(m.to.leads, i, m.leadership)
}

// chain makes the shortest sequence of moves that relieves a host, such as a swap of two leaderships.
func (s *search) chain(h *host) bool {
	limit := s.work + maxChainWork
	for depth := 2; depth <= maxChain && s.work < limit; depth++ {
		if s.extend(h, depth, limit) {
			s.commitPath()
			return true
		}
	}
	return false
}

func (s *search) commitPath() {
	for _, m := range s.path {
		m.commit()
	}
	s.path = s.path[:0]
}

// targets yields the hosts to which a leadership may move, starting with its replicas.
func (s *search) targets(x *leadership) iter.Seq[*host] {
	return func(yield func(*host) bool) {
		for _, to := range x.replicas {
			if to != x.at && !yield(to) {
				return
			}
		}
		for _, to := range s.copyTargets {
			if to != x.at && x.copies(to) && !yield(to) {
				return
			}
		}
	}
}

// displace moves a large leadership to a host that makes room by giving up many small ones, which no chain is long enough for.
func (s *search) displace(h *host) bool {
	limit := s.work + maxChainWork
	for _, x := range h.leads {
		if s.work > limit || h.demand.minus(x.demand).peak() > s.bound || x.topic.below(h, 1) {
			continue
		}
		for to := range s.targets(x) {
			if s.force(x, to) {
				return true
			}
		}
	}
	return false
}

// force moves a leadership to a host, if that host can then be unloaded.
func (s *search) force(x *leadership, to *host) bool {
	s.path = append(s.path, handover{x, x.at, to})
	if x.shift(x.at, to); s.unload(to) {
		s.commitPath()
		return true
	}
	for _, m := range slices.Backward(s.path) {
		m.shift(m.to, m.from)
	}
	s.path = s.path[:0]
	return false
}

// dropCopies takes back the copies that later moves have made unnecessary.
func (s *search) dropCopies() {
	limit := s.workLimit()
	for _, x := range s.all {
		if s.work < limit && !slices.Contains(x.replicas, x.at) && !x.topic.below(x.at, 1) {
			s.bound, s.copyTargets = copyTarget, nil
			_ = slices.ContainsFunc(x.replicas, func(to *host) bool { return s.force(x, to) })
		}
	}
}

// unload moves a host's leaderships to wherever they fit, until it is within the bound.
func (s *search) unload(h *host) bool {
	for _, x := range h.leads {
		if h.demand.peak() <= s.bound {
			break
		}
		for to := range s.targets(x) {
			if s.work++; to.demand.plus(x.demand).peak() <= s.bound && !x.topic.below(h, 1) {
				x.shift(h, to)
				s.path = append(s.path, handover{x, h, to})
				break
			}
		}
	}
	return h.demand.peak() <= s.bound
}

// extend adds up to depth moves to the path, until no host on it is overloaded or has lost its last leadership of a covered topic.
func (s *search) extend(root *host, depth, limit int) bool {
	worst := root
	for _, m := range s.path {
		if m.topic.below(m.from, 0) {
			return depth > 0 && slices.ContainsFunc(m.topic.all, func(x *leadership) bool {
				mayLead := slices.Contains(x.replicas, m.from) || len(s.copyTargets) > 0 && x.copies(m.from)
				return !x.decided && mayLead && s.try(root, handover{x, x.at, m.from}, depth, limit)
			})
		}
		if m.to.demand.peak() > worst.demand.peak() {
			worst = m.to
		}
	}
	return worst.demand.peak() <= s.bound || depth > 0 && s.shed(root, worst, depth, limit)
}

// shed tries to move one of a host's leaderships. Once all chains that move one have failed, it
// stays, which rules out most of the others.
func (s *search) shed(root, h *host, depth, limit int) bool {
	floor := h.floor
	var left []*leadership
	defer func() {
		for _, x := range left {
			x.decided = false
		}
		h.floor = floor
	}()
	for _, x := range h.leads {
		if s.work++; s.work > limit || h.floor.peak() > s.bound {
			break
		}
		if x.decided {
			continue
		}
		if depth == 1 && h.demand.peak()-x.demand.peak() > s.bound {
			break // the remaining ones are smaller still
		}
		for to := range s.targets(x) {
			if s.try(root, handover{x, h, to}, depth, limit) {
				return true
			}
		}
		x.decided, h.floor, left = true, h.floor.plus(x.demand), append(left, x)
	}
	return false
}

// try makes a move, and undoes it unless the chain can be completed.
func (s *search) try(root *host, m handover, depth, limit int) bool {
	floor, lasting := m.to.floor, m.to.floor
	if depth == 1 {
		lasting = m.to.demand
	}
	if s.work++; s.work > limit || lasting.plus(m.demand).peak() > s.bound {
		return false
	}
	m.shift(m.from, m.to)
	m.decided, m.to.floor, s.path = true, floor.plus(m.demand), append(s.path, m)
	found := s.extend(root, depth-1, limit)
	m.decided, m.to.floor = false, floor
	if !found {
		m.shift(m.to, m.from)
		s.path = s.path[:len(s.path)-1]
	}
	return found
}
