package reassign

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/phrase"
)

// RebalanceOptions selects what a rebalance may move.
type RebalanceOptions struct {
	// Topics lists the topics that may move. If empty, all may, including internal topics.
	Topics []string
	// To restricts the brokers that receive replicas, for example to newly joined ones. If empty, any broker
	// may.
	To []int32
	// Remove lists brokers to drain. If it is set, only their replicas move.
	Remove []int32
	// Declared lists the brokers that the cluster should have.
	Declared []int32
	// Traffic is balanced too, unless it is nil or the cluster is nearly idle.
	Traffic *Sample
	// DeclaredTopics lists the topics in which ops verify expects every broker with a replica to lead a partition.
	DeclaredTopics []string
}

const (
	// balanceTolerance is the allowed difference between brokers, as a fraction of the mean disk usage.
	// Balancing further would copy a lot of data for little gain.
	balanceTolerance = 0.1
	// maxDiskUsage is the usage above which a disk receives no more replicas.
	maxDiskUsage = adminapi.MaxDiskUsage
	// negligibleSize is the size, as a fraction of the mean usage, below which a replica is moved only to
	// balance replica counts.
	negligibleSize = 0.001
	// maxRounds is more rounds than balancing needs to converge.
	maxRounds = 20
)

// Rebalance plans the moves that even out disk usage across brokers while copying as few bytes as possible. It
// never puts more replicas of a partition into one rack, and only traffic can make it spread a topic less evenly. It then
// balances the preferred leaders, by traffic or otherwise by count. Under-replicated partitions are not moved.
func Rebalance(v cluster.View, disks map[int32]adminapi.Disk, w RebalanceOptions) (Document, error) {
	l, err := newBalancer(v, disks, w)
	if err != nil {
		return Document{}, err
	}
	if err := l.plan(v, w); err != nil {
		return Document{}, err
	}
	return l.document(v, disks, w), nil
}

func (l *balancer) plan(v cluster.View, w RebalanceOptions) error {
	drains := len(w.Remove) > 0
	if drains {
		if err := l.replaceDrained(); err != nil {
			return err
		}
	}
	if w.Traffic != nil {
		if err := checkSample(v, w.Traffic); err != nil {
			return err
		}
		l.weigh(v, w)
	}
	switch busy := l.traffic != nil; {
	case drains && busy:
		l.spreadDrainedTraffic()
	case drains:
		l.spreadLost()
	case busy:
		l.balanceWithTraffic()
		l.dropUnmovable()
	default:
		l.balance()
		l.dropUnmovable()
		l.spreadLeads()
	}
	return nil
}

func (l *balancer) document(v cluster.View, disks map[int32]adminapi.Disk, w RebalanceOptions) Document {
	moves := l.moves()
	if l.traffic != nil { // in the order in which they run
		slices.SortStableFunc(moves, func(a, b Move) int { return cmp.Compare(min(1, len(a.Added())), min(1, len(b.Added()))) })
	}
	d := Show(v, moves, disks)
	d.drains, d.Warnings = len(w.Remove) > 0, append(d.Warnings, PlacementWarnings(v, moves, w.Remove)...)
	if w.Traffic != nil {
		leaders, _ := l.splitDemoted(l.targets)
		d.addTraffic(v, w.Traffic, leaders, l.traffic == nil)
	}
	if !d.drains && l.trafficBlocksDisks() {
		d.warn("disk usage stays uneven, because moving the remaining replicas would unbalance the traffic; to ignore traffic, run `ops balance --sample 0`")
	}
	return d
}

func newBalancer(v cluster.View, disks map[int32]adminapi.Disk, w RebalanceOptions) (*balancer, error) {
	draining := func(id int32) bool { return slices.Contains(w.Remove, id) }
	lost := slices.DeleteFunc(slices.Clone(w.Declared), func(id int32) bool { _, registered := v.Brokers[id]; return registered || draining(id) })
	if len(lost) > 0 {
		return nil, NotReadyError{fmt.Errorf("cannot rebalance while brokers %v are unavailable; check them with `ops status`, or start them with `ops repair`", lost)}
	}
	for _, name := range w.Topics {
		if len(v.Of(name)) == 0 {
			return nil, v.NoTopic(name)
		}
	}
	l := &balancer{layout: layout{targets: slices.DeleteFunc(v.Assignable(), draining), racks: v.Racks, splitDemoted: v.SplitDemoted, of: map[string]*topicLayout{}, replicas: newTally(), leads: newTally()}, loads: map[int32]*load{}}
	for _, id := range l.targets {
		d, known := disks[id]
		if !known {
			return nil, NotReadyError{fmt.Errorf("broker %d did not report the sizes of its log directories", id)}
		}
		b := loadOf(d, adminapi.Dir.Room)
		b.id, b.index, b.rack = id, len(l.byUsage), v.Racks[id]
		b.eligible, b.demoted = !v.InMaintenance(id) && (len(w.To) == 0 || slices.Contains(w.To, id)), v.Demoted(id)
		l.loads[id], l.byUsage = b, append(l.byUsage, b)
	}
	if err := l.measure(disks); err != nil {
		return nil, err
	}
	for _, p := range v.Partitions {
		if strings.HasPrefix(p.Topic, cluster.ReceiptPrefix) {
			continue // a temporary canary topic, which is deleted after its change
		}
		if pinned(v, p, slices.ContainsFunc(p.Replicas, draining)) {
			for _, id := range p.Replicas {
				l.replicas.add(p.Topic, id, 1)
			}
			l.pinned = append(l.pinned, p)
			continue
		}
		l.addSized(p, disks, len(w.Topics) == 0 || slices.Contains(w.Topics, p.Topic))
	}
	return l, nil
}

// load tracks a broker's used and available bytes.
type load struct {
	id int32
	// index numbers the brokers from 0.
	index      int
	rack       string
	used, free float64
	// dirs are the log directories that accept new replicas; none if the broker does not report their sizes.
	dirs []logDir
	// eligible is true if the broker may receive replicas.
	eligible, demoted bool
	parts             []*part
	// demand is the traffic of the partitions that the broker leads, and fixed is the part of it that cannot move.
	demand, fixed demand
	// version is incremented on every change.
	version int
	// relative is the disk usage as a multiple of the mean, and count is the number of replicas, as of the last sort.
	relative float64
	count    int
	// canEnter caches whether any replica could move to a rack. Otherwise, a rack that is fuller than the others would be
	// searched again after every move.
	canEnter map[string]bool
}

// loadOf sums up a broker's disks. Files of other programs reduce the available space but do not count as
// Kafka's data.
func loadOf(d adminapi.Disk, roomOf func(adminapi.Dir) int64) *load {
	l := &load{used: float64(d.Used()), canEnter: map[string]bool{}}
	replicas := map[string]int{}
	for _, r := range d.Partitions {
		replicas[r.Dir]++
	}
	for _, dir := range d.Dirs {
		if dir.TotalBytes > 0 && !dir.Cordoned {
			room := float64(max(0, roomOf(dir)))
			l.free, l.dirs = l.free+room, append(l.dirs, logDir{replicas[dir.Path], room})
		}
	}
	return l
}

// logDir tracks one log directory while a plan is made.
type logDir struct {
	replicas int
	room     float64
}

// nextDir returns the log directory that the next replica lands in, or nil if none is known. Kafka picks the one with the
// fewest replicas, whatever its free space (LogManager.nextLogDirs). Among equals, the plan assumes the fullest.
func (b *load) nextDir() (next *logDir) {
	for i, dir := range b.dirs {
		if next == nil || cmp.Or(cmp.Compare(dir.replicas, next.replicas), cmp.Compare(dir.room, next.room)) < 0 {
			next = &b.dirs[i]
		}
	}
	return next
}

// weight holds the size and traffic of a partition during a rebalance.
type weight struct {
	// replicaBytes is the size of a new replica, which is a copy of the leader.
	replicaBytes float64
	movable      bool
	demand       demand
	// held has the size of each replica, by broker.
	held map[int32]float64
}

// balancer is a layout that also tracks replica sizes, disk usage and traffic.
type balancer struct {
	layout
	loads map[int32]*load
	// byUsage has the same brokers, and is sorted before each move.
	byUsage []*load
	// pinned has the partitions that an excluded broker keeps out of the layout.
	pinned []cluster.Partition
	// mean is the fraction of all capacity that is used.
	mean float64
	// traffic is nil if the plan ignores traffic.
	traffic *trafficModel
	// examined counts the candidate moves, which measures the work independently of the host.
	examined int
}

func (l *balancer) addSized(p cluster.Partition, disks map[int32]adminapi.Disk, chosen bool) {
	l.add(p, 0)
	one := l.parts[len(l.parts)-1]
	one.weight = weight{held: map[int32]float64{}, movable: chosen && !p.Offline() && !p.UnderReplicated()}
	one.replicaBytes = float64(disks[p.Leader].Partitions[p.Key()].Bytes)
	for _, id := range p.Replicas {
		one.held[id] = float64(disks[id].Partitions[p.Key()].Bytes)
		if b := l.loads[id]; b != nil {
			b.parts = append(b.parts, one)
		}
	}
}

// fits reports whether a new replica fits in the log directory that Kafka would choose for it.
func (b *load) fits(bytes float64) bool {
	dir := b.nextDir()
	return bytes <= b.free && (dir == nil || bytes <= dir.room)
}

// safeRoom returns the number of bytes that fit in whichever log directories Kafka chooses, or -1 if the broker may receive no replicas.
func (b *load) safeRoom() float64 {
	if !b.eligible {
		return -1
	}
	room := b.free
	for _, dir := range b.dirs {
		room = min(room, dir.room)
	}
	return room
}

// usage returns the fraction of the capacity that is used.
func (b *load) usage() float64 { return b.used / max(1, b.capacity()) }

// capacity returns the total number of bytes that the broker can hold, including its current data.
func (b *load) capacity() float64 { return b.used + b.free }

// measure returns an error if no broker has space left. Brokers before Kafka 3.3 do not report disk sizes, in
// which case all are assumed to have equal capacity.
func (l *balancer) measure(disks map[int32]adminapi.Disk) error {
	total, room, known := 0.0, 0.0, false
	for _, id := range l.targets {
		total, room = total+l.loads[id].used, room+l.loads[id].free
		known = known || slices.ContainsFunc(disks[id].Dirs, func(dir adminapi.Dir) bool { return dir.TotalBytes > 0 })
	}
	if known && room == 0 {
		return NotReadyError{fmt.Errorf("no broker has enough free space: every disk is more than %.0f%% full", 100*maxDiskUsage)}
	}
	for _, b := range l.loads {
		if !known {
			b.free = max(1, total*4) - b.used
		}
	}
	return nil
}

// balance moves replicas until no further move is worth its cost. Each round reconsiders all pairs of brokers.
func (l *balancer) balance() {
	total, capacity := 0.0, 0.0
	for _, id := range l.targets {
		total, capacity = total+l.loads[id].used, capacity+l.loads[id].capacity()
	}
	l.mean = total / max(1, capacity)
	for range maxRounds {
		before := l.changes
		for _, choose := range []func(from, to *load) *part{l.bestBySize, l.bestByCount} {
			for tried := l.untried(); l.moveOne(choose, tried); {
			}
		}
		if l.changes == before {
			return
		}
	}
}

// replaceDrained places new replicas for the ones on drained brokers, largest first. It prefers the rack with
// the fewest replicas of the partition, then a broker that is not in maintenance, then the broker with the fewest replicas of the
// topic, then the lowest disk usage.
func (l *balancer) replaceDrained() error {
	eligible := map[bool]int{false: 1}
	bySize := slices.SortedStableFunc(slices.Values(l.parts), func(a, b *part) int { return cmp.Compare(b.replicaBytes, a.replicaBytes) })
	for _, p := range bySize {
		for len(p.to) < p.want {
			replicaBytes := p.replicaBytes
			free := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return slices.Contains(p.to, id) || !l.loads[id].fits(replicaBytes) })
			if len(free) == 0 {
				return NotReadyError{fmt.Errorf("no other broker can take %s (%s) without exceeding %.0f%% disk usage", p, phrase.Bytes(int64(replicaBytes)), 100*maxDiskUsage)}
			}
			to := slices.MinFunc(free, func(a, b int32) int {
				return cmp.Or(cmp.Compare(l.rackPeers(p, a), l.rackPeers(p, b)), cmp.Compare(eligible[l.loads[a].eligible], eligible[l.loads[b].eligible]),
					cmp.Compare(l.replicas.of[p.Topic][a], l.replicas.of[p.Topic][b]), cmp.Compare(l.loads[a].usage(), l.loads[b].usage()), cmp.Compare(a, b))
			})
			p.to = append(p.to, to)
			l.replicas.add(p.Topic, to, 1)
			l.loads[to].add(replicaBytes)
			l.changes++
		}
		l.place(p) // picks a new preferred leader if the old one is drained
	}
	return nil
}

// add accounts for a new replica on the broker.
func (b *load) add(replicaBytes float64) {
	b.used, b.free = b.used+replicaBytes, b.free-replicaBytes
	if dir := b.nextDir(); dir != nil {
		dir.replicas, dir.room = dir.replicas+1, dir.room-replicaBytes
	}
}

// sortByUsage puts the fullest broker first.
func (l *balancer) sortByUsage() {
	for _, b := range l.byUsage {
		if b.count = l.replicas.all[b.id]; l.mean > 0 {
			b.relative = b.used / b.capacity() / l.mean
		}
	}
	slices.SortFunc(l.byUsage, func(a, b *load) int {
		return cmp.Or(cmp.Compare(b.relative, a.relative), cmp.Compare(b.count, a.count), cmp.Compare(a.id, b.id))
	})
}

// attempts has an entry for each pair of brokers: the sum of their versions when no move was found between them, plus one.
type attempts []int

func (l *balancer) untried() attempts { return make(attempts, len(l.byUsage)*len(l.byUsage)) }

// moveOne makes one move, preferring the fullest source and the emptiest target.
func (l *balancer) moveOne(choose func(from, to *load) *part, tried attempts) bool {
	l.sortByUsage()
	for _, from := range l.byUsage {
		for _, to := range slices.Backward(l.byUsage) {
			last, now := &tried[from.index*len(l.byUsage)+to.index], from.version+to.version+1
			if from == to || !to.eligible || *last == now {
				continue
			}
			if p := choose(from, to); p != nil {
				l.moveReplica(p, from, to)
				return true
			}
			*last = now
		}
	}
	return false
}

// canMove reports whether a replica may move between the two brokers. It must fit on the target, and the move
// must not worsen the topic's distribution, put more of the partition's replicas into one rack, or make a demoted broker lead.
func (l *balancer) canMove(p *part, from, to *load) bool {
	l.examined++
	if !p.movable || !l.keepsTraffic(p, from, to) {
		return false
	}
	counts := l.replicaCounts(p.topic)
	return counts[from.index] > counts[to.index] && l.canSwap(p, pair{from.id, to.id}) && to.fits(p.replicaBytes) &&
		(!to.demoted || slices.ContainsFunc(p.to, func(id int32) bool { return id != from.id && !l.loads[id].demoted }))
}

// replicaCounts returns the tally of a topic's replicas by broker index, which is faster to read.
func (l *balancer) replicaCounts(t *topicLayout) []int32 {
	if t.counts == nil {
		t.counts = make([]int32, len(l.loads))
		for id, n := range l.replicas.of[t.name] {
			if b := l.loads[id]; b != nil {
				t.counts[b.index] = int32(n)
			}
		}
	}
	return t.counts
}

// racksAllow reports whether the racks allow any replica to move between the two brokers.
func (l *balancer) racksAllow(from, to *load) bool {
	if to.rack == "" || to.rack == from.rack {
		return true
	}
	allowed, known := from.canEnter[to.rack]
	if !known {
		allowed = slices.ContainsFunc(from.parts, func(p *part) bool { return l.couldEnter(p, from, to.rack) })
		from.canEnter[to.rack] = allowed
	}
	return allowed
}

// couldEnter reports whether another rack has at most as many of a partition's replicas as would remain in the broker's own.
func (l *balancer) couldEnter(p *part, from *load, rack string) bool {
	peers := 0
	for _, id := range p.to {
		if l.racks[id] == rack {
			peers++
		}
	}
	return peers <= l.rackPeers(p, from.id)
}

// bestBySize returns the partition whose move best closes the usage gap between two brokers. It returns nil if
// the gap is within tolerance or no replica would halve it.
func (l *balancer) bestBySize(from, to *load) (best *part) {
	gap := from.relative - to.relative
	if gap <= balanceTolerance || !l.racksAllow(from, to) {
		return nil
	}
	ideal := gap * l.mean / (1/from.capacity() + 1/to.capacity()) // the number of bytes that would equalize their usage
	negligible := negligibleSize * l.mean * to.capacity()
	for _, p := range from.parts {
		nearer := best == nil || math.Abs(p.replicaBytes-ideal) < math.Abs(best.replicaBytes-ideal)
		if p.replicaBytes > negligible && p.replicaBytes <= 1.5*ideal && nearer && l.canMove(p, from, to) {
			best = p
		}
	}
	return best
}

// bestByCount returns the partition with the smallest negligible replica if the source has clearly more
// replicas than the target and their usage stays within tolerance.
func (l *balancer) bestByCount(from, to *load) (best *part) {
	surplus := from.count - to.count
	if surplus <= 1 || float64(surplus) <= balanceTolerance*float64(from.count) || to.relative > from.relative+balanceTolerance/2 || !l.racksAllow(from, to) {
		return nil
	}
	negligible := negligibleSize * l.mean * to.capacity()
	for _, p := range from.parts {
		if p.replicaBytes <= negligible && (best == nil || p.replicaBytes < best.replicaBytes) && l.canMove(p, from, to) {
			best = p
		}
	}
	return best
}

// moveReplica moves a replica and updates the load of both brokers.
func (l *balancer) moveReplica(p *part, from, to *load) {
	if p.to[0] == from.id {
		from.demand, to.demand = from.demand.minus(p.demand), to.demand.plus(p.demand)
	}
	counts := l.replicaCounts(p.topic)
	counts[from.index]--
	counts[to.index]++
	l.swap(p, from.id, to.id)
	from.used, from.free = from.used-p.held[from.id], from.free+p.held[from.id]
	to.add(p.replicaBytes)
	p.held[to.id] = p.replicaBytes
	i := slices.Index(from.parts, p)
	from.parts, to.parts = slices.Delete(from.parts, i, i+1), append(to.parts, p)
	from.version++
	to.version++
	if from.rack != to.rack {
		clear(from.canEnter)
	}
	for _, id := range p.to {
		b := l.loads[id]
		maps.DeleteFunc(b.canEnter, func(rack string, allowed bool) bool { return !allowed && l.couldEnter(p, b, rack) })
	}
}

// dropUnmovable removes the partitions that must not move from the layout, so that their leaders are not
// changed either.
func (l *balancer) dropUnmovable() {
	stays := func(p *part) bool { return !p.movable }
	for _, p := range l.parts {
		if stays(p) && len(p.to) > 0 {
			l.fixed = append(l.fixed, demotion.Choice{Topic: p.Topic, Brokers: p.to[:1]})
		}
	}
	l.parts = slices.DeleteFunc(l.parts, stays)
	for _, t := range l.topics {
		t.parts = slices.DeleteFunc(t.parts, stays)
	}
	l.topics = slices.DeleteFunc(l.topics, func(t *topicLayout) bool { return len(t.parts) == 0 })
}
