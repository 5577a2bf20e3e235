package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

const (
	noLeader  = -1
	minISRKey = "min.insync.replicas"
)

// partition is the metadata of a partition, and what its producer knows. Its slices are replaced, never modified.
type partition struct {
	topic              string
	index              int32
	leader             int32
	replicas, isr, elr []int32
	// adding and removing are the replicas that a reassignment in progress changes.
	adding, removing []int32
	// lastKnown holds the last leader while the partition has neither an ISR nor a leader (KIP-966).
	lastKnown []int32
	// since holds, for each follower, when it began to fetch if it is outside the ISR, or stopped to if it is inside.
	since map[int32]time.Time
	// lastFull is the last tick at which all replicas were in the ISR.
	lastFull time.Time
	// acknowledged counts the records that the producer has been told are stored.
	acknowledged int64
}

func (p *partition) name() string { return p.topic + "-" + strconv.Itoa(int(p.index)) }

func (p *partition) clone() *partition {
	c := *p
	c.since = maps.Clone(p.since)
	return &c
}

func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}

// CreateTopic creates a topic with three replicas, which it assigns to the registered brokers in turn.
func (w *World) CreateTopic(name string, partitions int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ids := slices.Sorted(maps.Keys(w.cluster.brokers))
	w.createAssigned(name, inTurn(ids, partitions, min(3, len(ids))))
}

func inTurn(ids []int32, partitions, replicas int) [][]int32 {
	assignment := make([][]int32, partitions)
	for i := range partitions {
		for replica := range replicas {
			assignment[i] = append(assignment[i], ids[(i+replica)%len(ids)])
		}
	}
	return assignment
}

// CreateAssigned creates a topic with the given replicas for each partition. Their brokers must be running.
func (w *World) CreateAssigned(name string, assignment ...[]int32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.createAssigned(name, assignment)
}

// CreateAssigned is [World.CreateAssigned] at the moment of the mutation.
func (m Mutation) CreateAssigned(name string, assignment ...[]int32) {
	m.world.createAssigned(name, assignment)
}

func (s *state) createAssigned(name string, assignment [][]int32) {
	for i, replicas := range assignment {
		p := &partition{topic: name, index: int32(i), leader: replicas[0], replicas: replicas, isr: replicas, since: map[int32]time.Time{}}
		s.cluster.partitions = append(s.cluster.partitions, p)
	}
	s.commit("topic %s is created", name)
}

// Starting returns the machines whose nodes have been started, but are not ready yet.
func (m Mutation) Starting() (machines []string) {
	for _, one := range m.world.machines {
		for _, u := range one.units {
			if n := u.node; n != nil && (!n.ready || n.isBroker && !n.serving) {
				machines = append(machines, one.name)
			}
		}
	}
	return slices.Compact(machines)
}

// broker returns the process that holds a broker's registration, or nil.
func (s *state) broker(id int32, nodes []*node) *node {
	if r := s.cluster.brokers[id]; r != nil {
		for _, n := range nodes {
			if n.incarnation == r.incarnation && n.ready {
				return n
			}
		}
	}
	return nil
}

func (s *state) unfenced(id int32) bool {
	r := s.cluster.brokers[id]
	return r != nil && !r.fenced
}

// stepRegistrations registers the brokers that reach the active controller, and fences the others.
func (s *state) stepRegistrations(nodes []*node) {
	for _, n := range nodes {
		switch {
		case !n.isBroker || !n.ready || n.machine.defect == NoHeartbeat:
		case s.kraftControls() && s.reachesController(n):
			s.heartbeat(n)
		}
		if n.isBroker && n.ready && !n.serving && s.now.Sub(n.started) > registerTimeout {
			s.exit(n, "Shutting down because we were unable to register with the controller quorum")
			n.ready = false
		}
	}
	if s.leader() == nil || !s.kraftControls() {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(s.cluster.brokers)) {
		if r := s.cluster.brokers[id]; !r.fenced && s.now.Sub(r.heartbeat) > sessionTimeout {
			s.fence(id, "timed out")
		}
	}
}

func (s *state) heartbeat(n *node) {
	r, d := s.cluster.brokers[n.id], n.disk()
	if r != nil && r.incarnation != n.incarnation && !r.fenced {
		return // DUPLICATE_BROKER_REGISTRATION, until the earlier session expires
	}
	if r == nil || r.incarnation != n.incarnation {
		if r != nil && d.cleanShutdown != r.incarnation { // it may have lost records, so it is no longer eligible
			for _, p := range s.cluster.partitions {
				p.elr = without(p.elr, n.id)
			}
		}
		r = &registration{incarnation: n.incarnation, version: n.version, rack: n.settings["broker.rack"], endpoints: n.endpoints(false), fenced: true}
		s.cluster.brokers[n.id] = r
	}
	if r.heartbeat = s.now; r.fenced {
		r.fenced, r.unfenced, n.serving = false, s.now, true
		s.commit("broker %d is unfenced", n.id)
	}
}

// fence removes a broker from all ISRs, and elects other leaders.
func (s *state) fence(id int32, why string) {
	s.cluster.brokers[id].fenced = true
	s.commit("broker %d is fenced: %s", id, why)
	nodes := s.nodes()
	for _, p := range s.cluster.partitions {
		s.shrinkISR(p, id)
		if p.leader == id {
			p.leader = noLeader
			if s.electLeader(p, nodes); p.leader == noLeader && s.cluster.tracksEligible() {
				p.lastKnown = []int32{id}
			}
		}
	}
}

// shrinkISR follows Kafka's PartitionChangeBuilder. Without eligible leader replicas, the last member stays.
func (s *state) shrinkISR(p *partition, id int32) {
	tracks := s.cluster.tracksEligible()
	if !slices.Contains(p.isr, id) || len(p.isr) == 1 && !tracks {
		return
	}
	delete(p.since, id)
	if p.isr = without(p.isr, id); tracks && len(p.isr) < s.minISR(p) {
		p.elr = append(without(p.elr, id), id)
	}
}

// electLeader chooses the first unfenced replica in the ISR, then an eligible one, then the last known leader.
func (s *state) electLeader(p *partition, nodes []*node) {
	candidates := p.isr
	if len(candidates) == 0 {
		candidates = p.elr
	}
	if len(candidates) == 0 && !s.electsLate(p, nodes) {
		candidates = p.lastKnown
	}
	for _, id := range p.replicas {
		if slices.Contains(candidates, id) && s.unfenced(id) {
			s.makeLeader(p, id, nodes)
			return
		}
	}
}

// electsLate reports whether a partition's last known leader is running, and waits for a preferred election.
func (s *state) electsLate(p *partition, nodes []*node) bool {
	if len(p.lastKnown) == 0 || len(p.isr)+len(p.elr) > 0 {
		return false
	}
	n := s.broker(p.lastKnown[0], nodes)
	return n != nil && n.machine.defect == LateElection
}

func (s *state) makeLeader(p *partition, id int32, nodes []*node) {
	s.checkNewEpoch(p, nodes)
	if p.leader, p.lastKnown, s.changed = id, nil, s.now; !slices.Contains(p.isr, id) {
		p.isr, p.elr = []int32{id}, without(p.elr, id)
	}
	clear(p.since)
	if n := s.broker(id, nodes); n != nil && (n.disk().logs[p.name()] < p.acknowledged || n.disk().starts[p.name()] > 0) {
		s.violate(Durability, "broker %d leads partition %s without all acknowledged records", id, p.name())
		p.acknowledged = n.disk().logs[p.name()]
	}
}

func (s *state) minISR(p *partition) int {
	n, err := strconv.Atoi(s.cluster.configs[configKey{"", minISRKey}])
	if err != nil {
		n = defaultMinISR
	}
	return min(n, len(p.replicas))
}

// defaultMinISR is the value that weir writes for three or more brokers.
const defaultMinISR = 2

// stepPartitions elects leaders, replicates, and writes one record to each partition that accepts it.
func (s *state) stepPartitions(nodes []*node) {
	controlled := s.controlled()
	for _, p := range s.cluster.partitions {
		if p.leader == noLeader && controlled {
			s.electLeader(p, nodes)
		}
		if leader := s.broker(p.leader, nodes); leader != nil {
			s.replicate(p, leader, nodes)
		}
		if controlled {
			s.completeReassignment(p)
		}
		if len(p.isr) == len(p.replicas) {
			p.lastFull = s.now
		}
	}
	for _, n := range nodes {
		if n.serving {
			n.disk().used = s.now
		}
	}
	if controlled {
		s.replicateMetadata()
	}
}

func (s *state) replicate(p *partition, leader *node, nodes []*node) {
	name, controlled := p.name(), s.reachesController(leader)
	inSync := []*node{leader}
	for _, id := range p.replicas {
		if id == p.leader {
			continue
		}
		follower := s.broker(id, nodes)
		fetches, member := follower != nil && s.fetches(follower, leader), slices.Contains(p.isr, id)
		since, waiting := p.since[id]
		switch {
		case fetches == member:
			delete(p.since, id)
		case !waiting:
			p.since[id], s.changed = s.now, s.now
		case member && controlled && s.now.Sub(since) >= maxReplicaLag:
			s.shrinkISR(p, id)
			s.commit("broker %d leaves the ISR of %s", id, name)
		case fetches && controlled && s.unfenced(id) && s.now.Sub(since) >= s.copyDelay(p, id):
			delete(p.since, id)
			if p.isr, p.elr, member = append(slices.Clip(p.isr), id), without(p.elr, id), true; len(p.isr) >= s.minISR(p) {
				p.elr = nil
			}
			s.appendRecord()
		}
		if fetches && member {
			inSync = append(inSync, follower)
		}
	}
	end := leader.disk().logs[name]
	if len(inSync) == len(p.isr) && len(p.isr) >= s.minISR(p) {
		end++
		p.acknowledged = end
	}
	for _, n := range inSync {
		n.disk().logs[name] = end
	}
}

// fetches reports whether a follower can connect to a leader on its inter-broker listener, and keeps up with it.
func (s *state) fetches(follower, leader *node) bool {
	if follower.hasBadSetting() || leader.rejectsRequests() {
		return false
	}
	at, offered := named(leader.listeners, follower.interBroker)
	return offered && follower.serving && s.now.After(follower.machine.lagsUntil) && s.connect(follower, follower.stores, at.name, at.address()) == leader
}

// writablePartitions returns the partitions that have their minimum ISR on running brokers.
func (s *state) writablePartitions() map[string]bool {
	all, nodes := map[string]bool{}, s.nodes()
	for _, p := range s.cluster.partitions {
		running := slices.DeleteFunc(slices.Clone(p.isr), func(id int32) bool { return s.broker(id, nodes) == nil })
		all[p.name()] = len(running) >= s.minISR(p)
	}
	return all
}

func (p *partition) String() string {
	return fmt.Sprintf("partition %s has leader %d, replicas %v and ISR %v", p.name(), p.leader, p.replicas, p.isr)
}

// AcceptLoss gives up the records of offline partitions that are no longer on any disk. Losing any other record is still a violation.
func (w *World) AcceptLoss() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.cluster.partitions {
		if p.leader == noLeader {
			p.acknowledged = min(p.acknowledged, w.longestLog(p))
		}
	}
}
