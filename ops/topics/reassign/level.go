package reassign

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"weir/ops/topics/topic"
	"weir/ops/ui/table"
	"weir/provision/kafka/cluster"
)

// Leveling says how brokers share the data.
type Leveling struct {
	// Topics may move; none means all, Kafka's own included.
	Topics []string
	// To are the only brokers that get replicas, such as those that have joined; none means all.
	To []int32
	// Remove are brokers to empty. Then nothing else moves.
	Remove []int32
	// Declared are the brokers that the cluster should have.
	Declared []int32
}

const (
	// near is the part of the mean share by which brokers may differ: to move more would copy much for little.
	near = 0.1
	// fullest is the part of a disk above which it gets no more replicas.
	fullest = 0.85
	// slight is the part of the mean share below which a replica moves for the number of replicas alone.
	slight = 0.001
	// rounds are more than it takes until nothing is left to move.
	rounds = 20
)

// Level plans the moves after which brokers use about the same part of their disks, by the fewest bytes. It puts no more
// replicas of a partition into a rack, and spreads no topic over fewer brokers. Then it evens out the preferred leaders, for
// which no data moves. Partitions that are not in sync stay where they are.
func Level(v cluster.View, disks map[int32]topic.Disk, w Leveling) ([]Move, error) {
	leaves := func(id int32) bool { return slices.Contains(w.Remove, id) }
	lost := slices.DeleteFunc(slices.Clone(w.Declared), func(id int32) bool { _, registered := v.Brokers[id]; return registered || leaves(id) })
	if len(lost) > 0 {
		return nil, Unready{fmt.Errorf("brokers %v are not in the cluster now: ops status shows whether they run, and ops up starts them", lost)}
	}
	for _, name := range w.Topics {
		if len(v.Of(name)) == 0 {
			return nil, v.NoTopic(name)
		}
	}
	l := &leveler{layout: layout{targets: slices.DeleteFunc(v.Assignable(), leaves), racks: v.Racks, of: map[string]*ofTopic{}, replicas: newTally(), leads: newTally()}, loads: map[int32]*load{}}
	for _, id := range l.targets {
		d, told := disks[id]
		if !told {
			return nil, Unready{fmt.Errorf("broker %d does not say what is on its disks", id)}
		}
		l.loads[id] = loadOf(d)
		l.loads[id].gets = len(w.To) == 0 || slices.Contains(w.To, id)
	}
	if err := l.measure(disks); err != nil {
		return nil, err
	}
	for _, p := range v.Partitions {
		if strings.HasPrefix(p.Topic, cluster.ReceiptPrefix) {
			continue // it goes with the change that made it
		}
		if pinned(v, p, slices.ContainsFunc(p.Replicas, leaves)) {
			for _, id := range p.Replicas {
				l.replicas.add(p.Topic, id, 1)
			}
			continue
		}
		l.addSized(p, disks, len(w.Topics) == 0 || slices.Contains(w.Topics, p.Topic))
	}
	if len(w.Remove) > 0 {
		if err := l.refill(); err != nil {
			return nil, err
		}
		l.spreadLost()
	} else {
		l.level()
		l.keepChosen()
		l.spreadLeads()
	}
	return l.moves(), nil
}

// load counts the bytes that a broker holds, and those that it has room for.
type load struct {
	held, room float64
	// dirs are the log directories that accept new replicas; none if the broker does not report their sizes.
	dirs []logDir
	// gets says that it may get replicas.
	gets  bool
	parts []*part
	// version counts the changes.
	version int
}

// loadOf adds up the disks of a broker. Other programs' files leave less room, and are no data of Kafka's.
func loadOf(d topic.Disk) *load {
	l := &load{}
	for _, r := range d.Partitions {
		l.held += float64(r.Bytes)
	}
	replicas := map[string]int{}
	for _, r := range d.Partitions {
		replicas[r.Dir]++
	}
	for _, dir := range d.Dirs {
		if dir.TotalBytes > 0 && !dir.Cordoned {
			room := max(0, float64(dir.UsableBytes)-(1-fullest)*float64(dir.TotalBytes))
			l.room, l.dirs = l.room+room, append(l.dirs, logDir{replicas[dir.Path], room})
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

// size holds the bytes of a partition's replicas, by broker.
type size struct {
	of map[int32]float64
	// made counts the bytes of a new replica, which copies the leader.
	made  float64
	moves bool
}

// leveler is a layout that knows sizes.
type leveler struct {
	layout
	loads map[int32]*load
	sized map[*part]size
}

func (l *leveler) addSized(p cluster.Partition, disks map[int32]topic.Disk, chosen bool) {
	l.add(p, 0)
	one, at := l.parts[len(l.parts)-1], topic.Partition{Topic: p.Topic, ID: p.ID}
	s := size{of: map[int32]float64{}, moves: chosen && !p.Offline() && !p.UnderReplicated()}
	s.made = float64(disks[p.Leader].Partitions[at].Bytes)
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

// takes reports whether a new replica fits in the log directory that Kafka would choose for it.
func (b *load) takes(bytes float64) bool {
	dir := b.nextDir()
	return bytes <= b.room && (dir == nil || bytes <= dir.room)
}

// capacity returns the bytes that the broker can hold, with those that it holds.
func (b *load) capacity() float64 { return b.held + b.room }

// measure fails where no broker has room. Brokers before 3.3 do not tell how large their disks are: all count as equal then.
func (l *leveler) measure(disks map[int32]topic.Disk) error {
	total, room, told := 0.0, 0.0, false
	for _, id := range l.targets {
		total, room = total+l.loads[id].held, room+l.loads[id].room
		told = told || slices.ContainsFunc(disks[id].Dirs, func(dir topic.Dir) bool { return dir.TotalBytes > 0 })
	}
	if told && room == 0 {
		return Unready{fmt.Errorf("no broker has room for more: each disk is more than %.0f %% full", 100*fullest)}
	}
	for _, b := range l.loads {
		if !told {
			b.room = max(1, total*4) - b.held
		}
	}
	return nil
}

// level moves replicas until no move is worth its bytes. Each round looks again at all pairs of brokers.
func (l *leveler) level() {
	total, capacity := 0.0, 0.0
	for _, b := range l.loads {
		total, capacity = total+b.held, capacity+b.capacity()
	}
	mean := total / max(1, capacity)
	changed := true
	for range rounds {
		if !changed {
			return
		}
		changed = false
		for _, more := range []func(pair) *part{
			func(way pair) *part { return l.worth(way, mean) },
			func(way pair) *part { return l.slightest(way, mean) },
		} {
			for tried := map[pair][2]int{}; l.once(more, mean, tried); {
				changed = true
			}
		}
	}
}

// refill makes the replicas anew that were on brokers to empty, the largest first: in the rack with the fewest of the partition,
// on the broker with the fewest of the topic, on the emptiest disk.
func (l *leveler) refill() error {
	bySize := slices.SortedStableFunc(slices.Values(l.parts), func(a, b *part) int { return cmp.Compare(l.sized[b].made, l.sized[a].made) })
	for _, p := range bySize {
		for len(p.to) < p.want {
			made := l.sized[p].made
			free := slices.DeleteFunc(slices.Clone(l.targets), func(id int32) bool { return slices.Contains(p.to, id) || !l.loads[id].takes(made) })
			if len(free) == 0 {
				return Unready{fmt.Errorf("no other broker has room for %s (%s) below %.0f %% of its disk", p, table.Bytes(int64(made)), 100*fullest)}
			}
			to := slices.MinFunc(free, func(a, b int32) int {
				return cmp.Or(cmp.Compare(l.crowd(p, a), l.crowd(p, b)), cmp.Compare(l.replicas.of[p.Topic][a], l.replicas.of[p.Topic][b]),
					cmp.Compare(l.loads[a].held/max(1, l.loads[a].capacity()), l.loads[b].held/max(1, l.loads[b].capacity())), cmp.Compare(a, b))
			})
			p.to = append(p.to, to)
			l.replicas.add(p.Topic, to, 1)
			l.loads[to].add(made)
		}
		l.place(p) // another leader, where that one leaves
	}
	return nil
}

// add notes a replica that the broker gets.
func (b *load) add(made float64) {
	b.held, b.room = b.held+made, b.room-made
	if dir := b.nextDir(); dir != nil {
		dir.replicas, dir.room = dir.replicas+1, dir.room-made
	}
}

// share is the part of its disks that a broker uses, compared with the mean.
func (l *leveler) share(id int32, mean float64) float64 {
	if mean == 0 {
		return 0
	}
	return l.loads[id].held / l.loads[id].capacity() / mean
}

// once makes one move, from a full broker to an empty one. tried has the pairs without a move, with the versions of the two.
func (l *leveler) once(choose func(pair) *part, mean float64, tried map[pair][2]int) bool {
	byShare := slices.SortedFunc(slices.Values(l.targets), func(a, b int32) int {
		return cmp.Or(cmp.Compare(l.share(b, mean), l.share(a, mean)), cmp.Compare(l.replicas.all[b], l.replicas.all[a]), cmp.Compare(a, b))
	})
	for _, from := range byShare {
		for _, to := range slices.Backward(byShare) {
			way, now := pair{from, to}, [2]int{l.loads[from].version, l.loads[to].version}
			if before, known := tried[way]; from == to || !l.loads[to].gets || known && before == now {
				continue
			}
			if p := choose(way); p != nil {
				l.give(p, way)
				return true
			}
			tried[way] = now
		}
	}
	return false
}

// may says that a replica can change its broker: its topic is spread as evenly then, and no rack has more of the partition.
func (l *leveler) may(p *part, way pair) bool {
	return l.sized[p].moves && l.replicas.of[p.Topic][way.from] > l.replicas.of[p.Topic][way.to] && l.passes(p, way) && l.loads[way.to].takes(l.sized[p].made)
}

// worth returns the replica whose move brings two brokers nearest to each other; nil if they are near enough, or if none
// halves what they differ by.
func (l *leveler) worth(way pair, mean float64) (best *part) {
	from, to := l.loads[way.from], l.loads[way.to]
	gap := l.share(way.from, mean) - l.share(way.to, mean)
	if gap <= near {
		return nil
	}
	most := gap * mean / (1/from.capacity() + 1/to.capacity()) // after which they have the same share
	for _, p := range from.parts {
		made := l.sized[p].made
		nearer := best == nil || math.Abs(made-most) < math.Abs(l.sized[best].made-most)
		if made > slight*mean*to.capacity() && made <= 1.5*most && nearer && l.may(p, way) {
			best = p
		}
	}
	return best
}

// slightest returns the smallest replica where a broker has clearly more of them than another, if the shares stay near.
func (l *leveler) slightest(way pair, mean float64) (best *part) {
	from, to := l.replicas.all[way.from], l.replicas.all[way.to]
	if from-to <= 1 || float64(from-to) <= near*float64(from) || l.share(way.to, mean) > l.share(way.from, mean)+near/2 {
		return nil
	}
	for _, p := range l.loads[way.from].parts {
		made := l.sized[p].made
		if made <= slight*mean*l.loads[way.to].capacity() && (best == nil || made < l.sized[best].made) && l.may(p, way) {
			best = p
		}
	}
	return best
}

// give moves a replica.
func (l *leveler) give(p *part, way pair) {
	s, from, to := l.sized[p], l.loads[way.from], l.loads[way.to]
	l.swap(p, way.from, way.to)
	from.held, from.room = from.held-s.of[way.from], from.room+s.of[way.from]
	to.add(s.made)
	s.of[way.to] = s.made
	from.parts = slices.DeleteFunc(from.parts, func(other *part) bool { return other == p })
	to.parts = append(to.parts, p)
	from.version++
	to.version++
}

// keepChosen leaves out the partitions that stay as they are: their leaders do, too.
func (l *leveler) keepChosen() {
	stays := func(p *part) bool { return !l.sized[p].moves }
	l.parts = slices.DeleteFunc(l.parts, stays)
	for _, t := range l.topics {
		t.parts = slices.DeleteFunc(t.parts, stays)
	}
	l.topics = slices.DeleteFunc(l.topics, func(t *ofTopic) bool { return len(t.parts) == 0 })
}
