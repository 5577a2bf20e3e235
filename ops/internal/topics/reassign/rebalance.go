package reassign

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/demotion"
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
}

const (
	// balanceTolerance is the allowed difference between brokers, as a fraction of the mean disk usage.
	// Balancing further would copy a lot of data for little gain.
	balanceTolerance = 0.1
	// maxDiskUsage is the usage above which a disk receives no more replicas.
	maxDiskUsage = 0.85
	// negligibleSize is the size, as a fraction of the mean usage, below which a replica is moved only to
	// balance replica counts.
	negligibleSize = 0.001
	// maxRounds is more rounds than balancing needs to converge.
	maxRounds = 20
)

// Rebalance plans the moves that even out disk usage across brokers while copying as few bytes as possible. It
// never puts more replicas of a partition into one rack or spreads a topic over fewer brokers. It then balances
// the preferred leaders, which moves no data. Under-replicated partitions are not moved.
func Rebalance(v cluster.View, disks map[int32]topic.Disk, w RebalanceOptions) ([]Move, error) {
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
		l.loads[id] = loadOf(d)
		l.loads[id].eligible = len(w.To) == 0 || slices.Contains(w.To, id)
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
			continue
		}
		l.addSized(p, disks, len(w.Topics) == 0 || slices.Contains(w.Topics, p.Topic))
	}
	if len(w.Remove) > 0 {
		if err := l.replaceDrained(); err != nil {
			return nil, err
		}
		l.spreadLost()
	} else {
		l.balance()
		l.dropUnmovable()
		l.spreadLeads()
	}
	return l.moves(), nil
}

// load tracks a broker's used and available bytes.
type load struct {
	used, free float64
	// dirs are the log directories that accept new replicas; none if the broker does not report their sizes.
	dirs []logDir
	// eligible is true if the broker may receive replicas.
	eligible bool
	parts    []*part
	// version is incremented on every change.
	version int
}

// loadOf sums up a broker's disks. Files of other programs reduce the available space but do not count as
// Kafka's data.
func loadOf(d topic.Disk) *load {
	l := &load{used: float64(d.Used())}
	replicas := map[string]int{}
	for _, r := range d.Partitions {
		replicas[r.Dir]++
	}
	for _, dir := range d.Dirs {
		if dir.TotalBytes > 0 && !dir.Cordoned {
			room := max(0, float64(dir.UsableBytes)-(1-maxDiskUsage)*float64(dir.TotalBytes))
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

// size holds the size of each replica of a partition, by broker.
type size struct {
	of map[int32]float64
	// newReplica is the size of a new replica, which is a copy of the leader.
	replicaBytes float64
	movable      bool
}

// balancer is a layout that also tracks replica sizes and disk usage.
type balancer struct {
	layout
	loads map[int32]*load
	sized map[*part]size
}

func (l *balancer) addSized(p cluster.Partition, disks map[int32]topic.Disk, chosen bool) {
	l.add(p, 0)
	one, at := l.parts[len(l.parts)-1], topic.Partition{Topic: p.Topic, ID: p.ID}
	s := size{of: map[int32]float64{}, movable: chosen && !p.Offline() && !p.UnderReplicated()}
	s.replicaBytes = float64(disks[p.Leader].Partitions[at].Bytes)
	for _, id := range p.Replicas {
		s.of[id] = float64(disks[id].Partitions[at].Bytes)
		if broker := l.loads[id]; broker != nil {
			broker.parts = append(broker.parts, one)
		}
	}
	if l.sized == nil {
		l.sized = map[*part]size{}
	}
	l.sized[one] = s
}

// fits reports whether a new replica fits in the log directory that Kafka would choose for it.
func (b *load) fits(bytes float64) bool {
	dir := b.nextDir()
	return bytes <= b.free && (dir == nil || bytes <= dir.room)
}

// capacity returns the total number of bytes that the broker can hold, including its current data.
func (b *load) capacity() float64 { return b.used + b.free }

// measure returns an error if no broker has space left. Brokers before Kafka 3.3 do not report disk sizes, in
// which case all are assumed to have equal capacity.
func (l *balancer) measure(disks map[int32]topic.Disk) error {
	total, room, known := 0.0, 0.0, false
	for _, id := range l.targets {
		total, room = total+l.loads[id].used, room+l.loads[id].free
		known = known || slices.ContainsFunc(disks[id].Dirs, func(dir topic.Dir) bool { return dir.TotalBytes > 0 })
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
	for _, b := range l.loads {
		total, capacity = total+b.used, capacity+b.capacity()
	}
	mean := total / max(1, capacity)
	changed := true
	for range maxRounds {
		if !changed {
			return
		}
		changed = false
		for _, more := range []func(pair) *part{
			func(route pair) *part { return l.bestBySize(route, mean) },
			func(route pair) *part { return l.bestByCount(route, mean) },
		} {
			for tried := map[pair][2]int{}; l.moveOne(more, mean, tried); {
				changed = true
			}
		}
	}
}

// replaceDrained places new replicas for the ones on drained brokers, largest first. It prefers the rack with
// the fewest replicas of the partition, then the broker with the fewest replicas of the topic, then the lowest
// disk usage.
func (l *balancer) replaceDrained() error {
	bySize := slices.SortedStableFunc(slices.Values(l.parts), func(a, b *part) int { return cmp.Compare(l.sized[b].replicaBytes, l.sized[a].replicaBytes) })
	for _, p := range bySize {
		for len(p.to) < p.want {
			replicaBytes := l.sized[p].replicaBytes
			free := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return slices.Contains(p.to, id) || !l.loads[id].fits(replicaBytes) })
			if len(free) == 0 {
				return NotReadyError{fmt.Errorf("no other broker can take %s (%s) without exceeding %.0f%% disk usage", p, table.Bytes(int64(replicaBytes)), 100*maxDiskUsage)}
			}
			to := slices.MinFunc(free, func(a, b int32) int {
				return cmp.Or(cmp.Compare(l.rackPeers(p, a), l.rackPeers(p, b)), cmp.Compare(l.replicas.of[p.Topic][a], l.replicas.of[p.Topic][b]),
					cmp.Compare(l.loads[a].used/max(1, l.loads[a].capacity()), l.loads[b].used/max(1, l.loads[b].capacity())), cmp.Compare(a, b))
			})
			p.to = append(p.to, to)
			l.replicas.add(p.Topic, to, 1)
			l.loads[to].add(replicaBytes)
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

// relativeUsage returns a broker's disk usage as a multiple of the mean.
func (l *balancer) relativeUsage(id int32, mean float64) float64 {
	if mean == 0 {
		return 0
	}
	return l.loads[id].used / l.loads[id].capacity() / mean
}

// moveOne makes one move, preferring the fullest source and the emptiest target. tried caches the pairs for
// which no move was found, with the versions of both brokers at that time.
func (l *balancer) moveOne(choose func(pair) *part, mean float64, tried map[pair][2]int) bool {
	byShare := slices.SortedFunc(slices.Values(l.targets), func(a, b int32) int {
		return cmp.Or(cmp.Compare(l.relativeUsage(b, mean), l.relativeUsage(a, mean)), cmp.Compare(l.replicas.all[b], l.replicas.all[a]), cmp.Compare(a, b))
	})
	for _, from := range byShare {
		for _, to := range slices.Backward(byShare) {
			route, now := pair{from, to}, [2]int{l.loads[from].version, l.loads[to].version}
			if before, known := tried[route]; from == to || !l.loads[to].eligible || known && before == now {
				continue
			}
			if p := choose(route); p != nil {
				l.moveReplica(p, route)
				return true
			}
			tried[route] = now
		}
	}
	return false
}

// canMove reports whether a replica may move between the two brokers. It must fit on the target, and the move
// must not worsen the topic's distribution or put more of the partition's replicas into one rack.
func (l *balancer) canMove(p *part, route pair) bool {
	return l.sized[p].movable && l.replicas.of[p.Topic][route.from] > l.replicas.of[p.Topic][route.to] && l.canSwap(p, route) && l.loads[route.to].fits(l.sized[p].replicaBytes)
}

// bestBySize returns the partition whose move best closes the usage gap between two brokers. It returns nil if
// the gap is within tolerance or no replica would halve it.
func (l *balancer) bestBySize(route pair, mean float64) (best *part) {
	from, to := l.loads[route.from], l.loads[route.to]
	gap := l.relativeUsage(route.from, mean) - l.relativeUsage(route.to, mean)
	if gap <= balanceTolerance {
		return nil
	}
	ideal := gap * mean / (1/from.capacity() + 1/to.capacity()) // the number of bytes that would equalize their usage
	for _, p := range from.parts {
		replicaBytes := l.sized[p].replicaBytes
		nearer := best == nil || math.Abs(replicaBytes-ideal) < math.Abs(l.sized[best].replicaBytes-ideal)
		if replicaBytes > negligibleSize*mean*to.capacity() && replicaBytes <= 1.5*ideal && nearer && l.canMove(p, route) {
			best = p
		}
	}
	return best
}

// bestByCount returns the partition with the smallest negligible replica if the source has clearly more
// replicas than the target and their usage stays within tolerance.
func (l *balancer) bestByCount(route pair, mean float64) (best *part) {
	from, to := l.replicas.all[route.from], l.replicas.all[route.to]
	if from-to <= 1 || float64(from-to) <= balanceTolerance*float64(from) || l.relativeUsage(route.to, mean) > l.relativeUsage(route.from, mean)+balanceTolerance/2 {
		return nil
	}
	for _, p := range l.loads[route.from].parts {
		replicaBytes := l.sized[p].replicaBytes
		if replicaBytes <= negligibleSize*mean*l.loads[route.to].capacity() && (best == nil || replicaBytes < l.sized[best].replicaBytes) && l.canMove(p, route) {
			best = p
		}
	}
	return best
}

// moveReplica moves a replica and updates the load of both brokers.
func (l *balancer) moveReplica(p *part, route pair) {
	s, from, to := l.sized[p], l.loads[route.from], l.loads[route.to]
	l.swap(p, route.from, route.to)
	from.used, from.free = from.used-s.of[route.from], from.free+s.of[route.from]
	to.add(s.replicaBytes)
	s.of[route.to] = s.replicaBytes
	from.parts = slices.DeleteFunc(from.parts, func(other *part) bool { return other == p })
	to.parts = append(to.parts, p)
	from.version++
	to.version++
}

// dropUnmovable removes the partitions that must not move from the layout, so that their leaders are not
// changed either.
func (l *balancer) dropUnmovable() {
	stays := func(p *part) bool { return !l.sized[p].movable }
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
