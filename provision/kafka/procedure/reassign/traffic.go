package reassign

import (
	"cmp"
	"fmt"
	"slices"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Loads are multiples of a broker's fair share. A plan starts above trafficTolerance and aims far below it, so that the noise
// of the next sample does not start another.
const (
	trafficTolerance = 1.10
	// trafficSlack is the load that a plan accepts rather than copy data.
	trafficSlack = 1.05
	// leaderTarget and copyTarget are the loads down to which a broker gives up leaderships, without and with copying.
	leaderTarget, copyTarget = 1.01, 1.03
	// minPlanGain and minCopyGain are the factors by which a plan, and its copies, must lower a load that stays above trafficSlack.
	minPlanGain, minCopyGain = 1.08, 1.02
)

const (
	// idleRate is the write rate in bytes per second, of all partitions that may move, below which traffic is ignored.
	idleRate = 64 << 10
	// lightRate is the traffic of a broker in bytes per second below which it justifies copying only partitions up to [SmallBatch].
	lightRate = 1 << 20
)

// demand is a load in two dimensions: writes, and writes plus reads. Reads are not a separate dimension, because a few
// uneven reads would then count as much as all writes.
type demand [2]float64

func demandOf(r Rate) demand { return demand{r.WriteBytes, r.Total()} }

func (d demand) plus(other demand) demand  { return demand{d[0] + other[0], d[1] + other[1]} }
func (d demand) minus(other demand) demand { return demand{d[0] - other[0], d[1] - other[1]} }
func (d demand) over(unit demand) demand   { return demand{d[0] / unit[0], d[1] / unit[1]} }

// peak returns the larger dimension.
func (d demand) peak() float64 {
	if d[0] > d[1] { // the built-in max also handles NaN, which is slower
		return d[0]
	}
	return d[1]
}

// trafficModel describes the traffic of a cluster that is not idle.
type trafficModel struct {
	// share is the fair share of a broker in bytes per second. It is the unit of all other demands.
	share demand
	// hot is the number of brokers that must exceed their share, because their load is indivisible.
	hot int
	// negligible is the smallest improvement that is worth a move.
	negligible float64
	// covered has the topics of which each broker with a replica must lead a partition.
	covered []*topicLayout
}

// checkSample returns an error if a partition had a leader before and after the sample, but was not measured. It would pass for idle.
func checkSample(v cluster.View, sample *Sample) error {
	unmeasured := map[rawrequest.Partition]bool{}
	for _, p := range sample.View.Partitions {
		if _, measured := sample.Rates[p.Key()]; !measured && !p.Offline() {
			unmeasured[p.Key()] = true
		}
	}
	missing := v.With(func(p cluster.Partition) bool { return unmeasured[p.Key()] && !p.Offline() })
	if len(missing) == 0 {
		return nil
	}
	return NotReadyError{hint.Wrap(fmt.Errorf("cannot measure the traffic of %s: the leader did not respond", phrase.JoinTruncated(names(missing), maxNamed)),
		"check the brokers with `ops status`, then run the same command again")}
}

// weigh sets the demands of the partitions and brokers, and the model unless the cluster is idle.
func (l *balancer) weigh(v cluster.View, w RebalanceOptions) {
	leaders, _ := l.splitDemoted(l.targets)
	fixed, writes := map[int32]demand{}, 0.0
	for _, p := range l.pinned {
		fixed[p.Replicas[0]] = fixed[p.Replicas[0]].plus(demandOf(w.Traffic.Rates[p.Key()]))
	}
	var pieces []demand
	for _, p := range l.parts {
		d := demandOf(w.Traffic.Rates[p.Key()])
		if candidates, _ := l.splitDemoted(p.to); p.movable && len(candidates) > 0 && d[0] > 0 {
			p.demand, pieces, writes = d, append(pieces, d), writes+d[0]
		} else if len(p.to) > 0 {
			fixed[p.to[0]] = fixed[p.to[0]].plus(d)
		}
	}
	if writes < idleRate || len(leaders) == 0 {
		return
	}
	m := &trafficModel{negligible: min(0.001, 0.1*float64(len(leaders))/float64(len(pieces)))}
	for _, id := range leaders {
		pieces = append(pieces, fixed[id])
	}
	m.share = demand{fairShare(pieces, 0, len(leaders)), fairShare(pieces, 1, len(leaders))}
	for _, d := range pieces {
		if d.over(m.share).peak() > 1 && m.hot < len(leaders)-1 {
			m.hot++
		}
	}
	for _, p := range l.parts {
		p.demand = p.demand.over(m.share)
	}
	for id, b := range l.loads {
		b.fixed = fixed[id].over(m.share)
	}
	for _, name := range w.DeclaredTopics {
		if t := l.of[name]; t != nil && len(t.parts) >= len(v.Brokers) {
			m.covered = append(m.covered, t)
		}
	}
	l.traffic = m
}

// fairShare returns the mean load in one dimension, after each piece that exceeds it has been given a dedicated broker. It is
// at least half of the overall mean, because next to a dominant partition, the remaining load may be only noise.
func fairShare(pieces []demand, dimension, brokers int) float64 {
	sizes, rest := make([]float64, len(pieces)), 0.0
	for i, d := range pieces {
		sizes[i], rest = d[dimension], rest+d[dimension]
	}
	floor := rest / float64(brokers) / 2
	slices.Sort(sizes)
	for _, size := range slices.Backward(sizes) {
		if brokers == 1 || size <= rest/float64(brokers) {
			break
		}
		rest, brokers = rest-size, brokers-1
	}
	return max(floor, rest/float64(brokers))
}

// balanceWithTraffic alternates between disks and traffic until neither changes anything, so that a second run moves nothing.
// Leaders are spread by count only in topics without traffic.
func (l *balancer) balanceWithTraffic() {
	quiet := 0.0
	for round := range maxRounds {
		before := l.changes
		l.promoteSuccessors()
		l.balance()
		l.promoteSuccessors()
		l.spreadQuiet(quiet)
		l.cover()
		if round > 0 && l.changes == before {
			return
		}
		if l.evenTraffic(true); l.changes == 0 {
			return
		}
		quiet = l.traffic.negligible // the next sample may miss the writes to these topics
	}
}

// spreadDrainedTraffic evens out the traffic after a drain has placed its replicas, without further copies.
func (l *balancer) spreadDrainedTraffic() {
	if l.changes == 0 {
		return // the broker is empty
	}
	l.promoteSuccessors()
	l.spreadQuiet(l.traffic.negligible)
	l.cover()
	l.evenTraffic(false)
}

// trafficBlocksDisks reports whether a plan that ignored traffic could even out the disks further.
func (l *balancer) trafficBlocksDisks() bool {
	model := l.traffic
	if model == nil {
		return false
	}
	l.traffic = nil
	defer func() { l.traffic = model }()
	l.sortByUsage()
	return slices.ContainsFunc(l.byUsage, func(to *load) bool { return to.eligible && l.bestBySize(l.byUsage[0], to) != nil })
}

// promoteSuccessors moves the leadership off demoted brokers, and sums up the brokers' demands.
func (l *balancer) promoteSuccessors() {
	for _, b := range l.loads {
		b.demand = b.fixed
	}
	for _, p := range l.parts {
		if !p.movable {
			continue
		}
		if l.loads[p.to[0]].demoted {
			if others, _ := l.splitDemoted(p.to); len(others) > 0 {
				l.changeLeader(p, others[0])
			}
		}
		b := l.loads[p.to[0]]
		b.demand = b.demand.plus(p.demand)
	}
}

// keepsTraffic reports whether a replica may move for the sake of the disks. A leader takes its traffic along.
func (l *balancer) keepsTraffic(p *part, from, to *load) bool {
	if l.traffic == nil || p.demand[0] == 0 || p.to[0] != from.id {
		return true
	}
	limit := trafficSlack
	if l.changes == 0 { // noise must not allow a move that the previous plan has rejected
		limit -= min(trafficTolerance-1, 4*p.demand.peak())
	}
	return !to.demoted && to.demand.plus(p.demand).peak() <= limit
}

// spreadQuiet spreads the leaders of each topic whose demand is at most limit. It does not even out the brokers' total
// counts, because those depend on which topics a sample finds quiet.
func (l *balancer) spreadQuiet(limit float64) {
	for _, t := range l.topics {
		var sum demand
		for _, p := range t.parts {
			sum = sum.plus(p.demand)
		}
		if sum.peak() <= limit && len(t.parts) > 1 {
			l.spreadTopicLeads(t)
		}
	}
}

func (l *balancer) spreadTopicLeads(t *topicLayout) {
	var movable []*part
	var fixed []demotion.Choice
	for _, p := range t.parts {
		if p.movable {
			movable = append(movable, p)
		} else if len(p.to) > 0 {
			fixed = append(fixed, demotion.Choice{Topic: p.Topic, Brokers: p.to[:1]})
		}
	}
	l.spreadLeadsOf(movable, fixed)
}

// cover spreads the leaders of a covered topic if that gives more brokers a leadership in it.
func (l *balancer) cover() {
	for _, t := range l.traffic.covered {
		unled := l.unled(t)
		if unled == 0 {
			continue
		}
		changes, before := l.changes, map[*part][]int32{}
		for _, p := range t.parts {
			before[p] = p.to
		}
		if l.spreadTopicLeads(t); l.unled(t) < unled {
			continue
		}
		for p, replicas := range before {
			if !slices.Equal(p.to, replicas) {
				l.changeLeader(p, replicas[0])
				p.to = replicas
			}
		}
		l.changes = changes
	}
}

// unled counts the brokers that have replicas of a topic and could lead, but lead none of its partitions.
func (l *balancer) unled(t *topicLayout) (n int) {
	for id, b := range l.loads {
		if !b.demoted && l.replicas.of[t.name][id] > 0 && l.leads.of[t.name][id] == 0 {
			n++
		}
	}
	return n
}

// evenTraffic changes leaders, and if that is not enough and mayCopy is set, creates replicas on idle brokers to lead. Unless the
// plan has other changes, it does so only for a significant gain.
func (l *balancer) evenTraffic(mayCopy bool) {
	s := l.newSearch()
	defer func() { l.examined += s.work }()
	before := s.peaks()
	if l.changes == 0 && before[0] <= trafficTolerance {
		return
	}
	s.descend(leaderTarget, false)
	after, leaders := s.peaks(), s.leaders()
	if mayCopy && after[0] > trafficSlack {
		s.descend(copyTarget, true)
		s.dropCopies()
		s.descend(leaderTarget, false)
		if copied := s.peaks(); improves(after, copied, trafficSlack, minCopyGain, 0) {
			after, leaders = copied, s.leaders()
		}
	}
	if l.changes == 0 && !improves(before, after, trafficTolerance, minPlanGain, trafficSlack) {
		return
	}
	for i, x := range s.all {
		if id := leaders[i].id; id != x.part.to[0] {
			l.assignLeader(x.part, l.loads[id])
		}
	}
}

// improves reports whether any of the peaks falls from above limit, either by the factor gain or to at most enough.
func improves(before, after []float64, limit, gain, enough float64) bool {
	for i := range before {
		if before[i] > limit && (before[i] > gain*after[i] || after[i] <= enough) {
			return true
		}
	}
	return false
}

// assignLeader makes a broker the preferred leader. If it has no replica, it takes over the one from the broker with the most
// replicas of the topic, and then the fullest disks. The racks always allow one: if not any, then the one in its own rack.
func (l *balancer) assignLeader(p *part, to *load) {
	if !slices.Contains(p.to, to.id) {
		allowed := slices.DeleteFunc(slices.Clone(p.to), func(id int32) bool { return l.crowds(p, id, to.id) })
		from := slices.MaxFunc(allowed, func(a, b int32) int {
			return cmp.Or(cmp.Compare(l.replicas.of[p.Topic][a], l.replicas.of[p.Topic][b]), cmp.Compare(l.loads[a].usage(), l.loads[b].usage()))
		})
		l.moveReplica(p, l.loads[from], to)
	}
	l.changeLeader(p, to.id)
}
