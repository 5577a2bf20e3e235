package model

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Speedup is the ratio of Kafka's delays to the model's. Dividing weir's timeouts by it saves polls.
const Speedup = 16

// Kafka's and systemd's default delays, scaled.
const (
	tick            = time.Second / Speedup
	startupDelay    = 8 * time.Second / Speedup
	electionDelay   = 2 * time.Second / Speedup
	catchUpDelay    = 4 * time.Second / Speedup
	sessionTimeout  = 9 * time.Second / Speedup
	maxReplicaLag   = 30 * time.Second / Speedup
	registerTimeout = 60 * time.Second / Speedup
	restartDelay    = 5 * time.Second / Speedup
	// longestDelay bounds the time until a cluster in which nothing has changed can change spontaneously.
	longestDelay = registerTimeout + tick
)

// World is a set of machines and the cluster on them.
type World struct {
	// Scripts and Requests count the scripts that the machines and the Kafka requests that the nodes have received.
	Scripts, Requests atomic.Int64
	// OnReceive, if set, is called before each of them is handled, and may block.
	OnReceive func()

	// OnMutation, if set, is called after each change that weir makes to a machine or to the cluster. It may call
	// [Mutation.Snapshot], but no method of the World.
	OnMutation func(Mutation)

	mu sync.Mutex
	state
	// timeline holds the states that weir could have observed. A clone starts without it.
	timeline []observation
}

// state is everything that a snapshot copies.
type state struct {
	// seed varies the choices that Kafka leaves to timing, such as the winner of an election.
	seed uint64
	// now is the time up to which the cluster has been simulated, and changed is the time of its last change.
	now, changed time.Time
	machines     []*machine
	cluster      cluster
	ensemble     ensemble
	registry     registry
	// image is the latest copy of the cluster that nodes have, and archives holds the backups of quorum recoveries.
	image    *cluster
	archives []logDir
	// serial numbers processes and directories.
	serial int
	events []string
	faults []Violation
	// unnoticed is the time until which weir is not to blame for an outage.
	unnoticed time.Time
	// disruption holds the temporary faults.
	disruption disruption
	// severed is true once weir has been killed, so that nothing that it sends arrives.
	severed bool
}

// New returns a world of empty machines, which [Address] numbers from 1.
func New(seed uint64) *World {
	return &World{state: state{seed: seed, now: time.Now(), changed: time.Now(), cluster: newCluster()}}
}

const subnet = "10.0.0."

// Name returns the name of machine n.
func Name(n int) string { return fmt.Sprint("m", n) }

// Address returns the IP address of machine n.
func Address(n int) string { return fmt.Sprint(subnet, n) }

// Now returns the time up to which the world has been simulated. A new bubble must sleep until then.
func (w *World) Now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.now
}

// Clone returns an independent copy of the world.
func (w *World) Clone() *World {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.clone()
}

func (w *World) receive(count *atomic.Int64) {
	count.Add(1)
	if w.OnReceive != nil {
		w.OnReceive()
	}
}

func (s *state) clone() *World {
	c := *s
	c.machines = cloneAll(s.machines, (*machine).clone)
	c.cluster, c.events, c.faults = s.cluster.clone(), slices.Clip(s.events), slices.Clip(s.faults)
	c.registry.sessions = maps.Clone(s.registry.sessions)
	return &World{state: c}
}

func cloneAll[T any](all []T, clone func(T) T) []T {
	copies := make([]T, len(all))
	for i, one := range all {
		copies[i] = clone(one)
	}
	return copies
}

// cloneMap copies a map and the values that it points to.
func cloneMap[K comparable, V any](all map[K]*V) map[K]*V {
	copies := make(map[K]*V, len(all))
	for k, v := range all {
		c := *v
		copies[k] = &c
	}
	return copies
}

// enter locks the world and simulates it up to the current time.
func (w *World) enter() (leave func()) {
	w.mu.Lock()
	w.advance(time.Now())
	w.extendTimeline()
	return w.mu.Unlock
}

// Wait lets the cluster run on its own.
func (w *World) Wait(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.advance(w.now.Add(d))
}

func (s *state) advance(to time.Time) {
	for next := s.now.Add(tick); !next.After(to); next = s.now.Add(tick) {
		if s.now.Sub(s.changed) > longestDelay { // nothing can change, so only the last tick matters
			next = s.now.Add(to.Sub(s.now).Truncate(tick))
		}
		s.now = next
		s.superviseUnits()
		s.stepReconfiguration()
		nodes := s.nodes()
		s.stepStaleMetadata(nodes)
		s.stepQuorum(nodes)
		s.stepZooKeeper(nodes)
		s.stepRegistrations(nodes)
		s.stepPartitions(nodes)
		s.saveImages(nodes)
	}
}

// note records a change of the cluster in the trace.
func (s *state) note(format string, args ...any) {
	s.changed = s.now
	s.events = append(s.events, fmt.Sprintf(format, args...))
}

// TakeEvents returns the changes since the last call, for a trace.
func (w *World) TakeEvents() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	events := w.events
	w.events = nil
	return events
}

// Mutation is one change that weir has made.
type Mutation struct {
	// Machine is empty for a request to the cluster.
	Machine, Text string
	// Interrupts is true if the change stopped a running node.
	Interrupts bool

	world *World
}

// Snapshot returns a copy of the world as it would be if weir were killed now.
func (m Mutation) Snapshot() *World { return m.world.clone() }

// Sever simulates a kill by closing weir's access to the world.
func (m Mutation) Sever() { m.world.severed = true }

// Lose is [World.Lose] at the moment of the mutation.
func (m Mutation) Lose(machine string) {
	m.world.lose(machine)
	m.world.unnoticed = m.world.now.Add(detectionDelay)
}

// detectionDelay is how long weir cannot know of a fault: its gate may just have passed, and a voter counts as
// caught up for this long.
const detectionDelay = 3 * time.Second / Speedup

// Invariant names a promise that weir makes.
type Invariant string

// The invariants that the model checks. Unmodeled means that weir sent something that the model does not know.
const (
	Durability   Invariant = "no acknowledged record is lost"
	Availability Invariant = "weir keeps the minimum ISR and a majority"
	FullISR      Invariant = "a registered broker stops only while every partition has a full ISR"
	Transition   Invariant = "every step is legal in the enumeration of package quorum"
	Unmodeled    Invariant = "the model covers every script and request"
)

// Violation is a broken invariant.
type Violation struct {
	Invariant Invariant
	Detail    string
}

func (v Violation) Error() string { return fmt.Sprintf("violated %q: %s", v.Invariant, v.Detail) }

func (s *state) violate(i Invariant, format string, args ...any) {
	v := Violation{i, fmt.Sprintf(format, args...)}
	if !slices.Contains(s.faults, v) {
		s.faults = append(s.faults, v)
		s.note("%v", v)
	}
}

// TakeViolations returns the violations since the last call.
func (w *World) TakeViolations() []Violation {
	w.mu.Lock()
	defer w.mu.Unlock()
	faults := w.faults
	w.faults = nil
	return faults
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
