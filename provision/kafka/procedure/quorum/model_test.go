package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/procedure/quorum/quorumtest"
)

// This file has a model of Kafka's quorum, small enough to enumerate. driver_test.go drives it with the planner, and
// enumeration_test.go explores it. It has no partitions, no time and no static quorum.

const maxMachines = 7

// A layout is a declaration, with one letter for each machine: b for a broker, v for a broker that votes, c for a dedicated
// controller, x for both a broker and a dedicated controller, and - for none.
type layout string

// slot identifies a process: 2m is the broker of machine m, and 2m+1 its dedicated controller. It is also the node ID.
type slot = int32

func isBroker(i slot) bool { return i%2 == 0 }

// role returns whether a layout has a process, and whether that is a controller.
func (l layout) role(i slot) (declared, controller bool) {
	letter := l[i/2]
	if isBroker(i) {
		return letter == 'b' || letter == 'v' || letter == 'x', letter == 'v'
	}
	return letter == 'c' || letter == 'x', letter == 'c' || letter == 'x'
}

func (l layout) dedicated() bool { return strings.ContainsAny(string(l), "cx") }

// controllers returns the machines with a controller, as a bit set.
func (l layout) controllers() (set uint8) {
	for m, letter := range l {
		if letter != 'b' && letter != '-' {
			set |= 1 << m
		}
	}
	return set
}

// facts is a set of facts about a process.
type facts uint16

const (
	installed facts = 1 << iota
	// controls is the controller role in its file.
	controls
	formatted
	// records means that it has a copy of the metadata log.
	records
	running
	following
	leading
	// voter means that the directory is in the voter set, and staleVoter that an earlier one is.
	voter
	staleVoter
	// ownVote is set for every voter, which is the worst case.
	ownVote
	// off means that its machine is unreachable, and replaced that the declaration has a new machine in its place.
	off
	replaced
)

var factNames = strings.Fields("installed controls formatted records running following leading voter stale ownVote off replaced")

type process struct {
	facts
	// known is the bit set of the machines that are its bootstrap controllers.
	known uint8
}

func (f facts) has(all facts) bool { return f&all == all }

// world is a state of the model. It is comparable.
type world struct {
	processes [2 * maxMachines]process
	// reverted is true if the first of the change's layouts is declared.
	reverted bool
}

func (w world) String() string {
	text := fmt.Sprint("reverted: ", w.reverted)
	for i, p := range w.processes {
		if p.facts == 0 {
			continue
		}
		text += fmt.Sprintf("\n      node %d knows %07b:", i, p.known)
		for bit, name := range factNames {
			if p.has(1 << bit) {
				text += " " + name
			}
		}
	}
	return text
}

// count returns the number of processes with all of the facts.
func (w *world) count(all facts) (n int) {
	for _, p := range w.processes {
		if p.has(all) {
			n++
		}
	}
	return n
}

func (w *world) voters() int { return w.count(voter) + w.count(staleVoter) }

func (w *world) isMajority(n int) bool { return 2*n > w.voters() }

func (w *world) hasLeader() bool { return w.count(leading) > 0 }

// start starts a process, unless Kafka would exit.
func (w *world) start(i slot) (started bool) {
	p := &w.processes[i]
	switch {
	case !p.has(installed|formatted) || p.has(off) || p.has(running):
	case p.has(ownVote) && !p.has(voter), p.has(voter) && !p.has(controls):
	case p.has(controls) && w.processes[i^1].has(running|controls): // the port is in use
	default:
		p.facts |= running
		return true
	}
	return false
}

func (w *world) stop(i slot) { w.processes[i].facts &^= running | following | leading }

func (w *world) loseDisk(i slot) {
	p := &w.processes[i]
	if w.stop(i); p.has(voter) {
		p.facts |= staleVoter
	}
	p.facts &^= formatted | records | voter | ownVote
}

// settle holds an election if necessary, after which the observers need their bootstrap controllers to find the leader.
func (w *world) settle() {
	electable := w.isMajority(w.count(voter | running))
	if !electable || w.count(leading|voter) == 0 {
		for i := range w.processes {
			w.processes[i].facts &^= following | leading
		}
		if !electable {
			return
		}
		w.processes[slices.IndexFunc(w.processes[:], func(p process) bool { return p.has(voter | running) })].facts |= leading
	}
	for changed := true; changed; {
		changed = false
		informed := w.machinesWith(controls | following)
		for i, p := range w.processes {
			if p.has(running) && !p.has(following) && (p.has(voter) || p.known&informed != 0) {
				w.processes[i].facts, changed = p.facts|following|records, true
			}
		}
	}
}

func (w *world) machinesWith(all facts) (set uint8) {
	for i, p := range w.processes {
		if p.has(all) {
			set |= 1 << (i / 2)
		}
	}
	return set
}

// quorum returns the state in which the rules for a step are checked.
func (w *world) quorum() (q quorumtest.Quorum) {
	for i, p := range w.processes {
		r := quorumtest.Replica{ID: slot(i), Directory: currentDirectory}
		if p.has(voter) {
			q.Voters = append(q.Voters, r)
		}
		if p.has(staleVoter) {
			q.Voters = append(q.Voters, quorumtest.Replica{ID: r.ID, Directory: oldDirectory})
		}
		if p.has(controls | running) {
			q.Running = append(q.Running, r)
		}
		if p.has(controls | following) {
			q.Following = append(q.Following, r)
		}
	}
	return q
}

// perform applies an action of the planner. It returns an error if that is illegal.
func (w *world) perform(step Step) error {
	p, q, r := &w.processes[step.ID], w.quorum(), quorumtest.Replica{ID: step.ID, Directory: step.Directory}
	switch step.Kind {
	case AddVoter:
		p.facts |= voter | ownVote
		return q.AddVoter(r)
	case RemoveVoter:
		p.facts &^= voter | staleVoter
		return q.RemoveVoter(r)
	}
	p.facts &^= ownVote
	return q.ClearVote(quorumtest.Replica{ID: step.ID, Directory: currentDirectory})
}

// interrupt stops a process on weir's behalf. It returns an error if that is illegal.
func (w *world) interrupt(i slot) error {
	defer w.stop(i)
	if !w.processes[i].has(running | controls) {
		return nil
	}
	return w.quorum().Stop(quorumtest.Replica{ID: i, Directory: currentDirectory})
}

const currentDirectory, oldDirectory = "current", "old"

var machineNames = strings.Fields("0 1 2 3 4 5 6")

// addresses holds the machines of each bit set. A machine's name is also its controller's address.
var addresses = func() (all [1 << maxMachines][]string) {
	for set := range all {
		for m, name := range machineNames {
			if set&(1<<m) != 0 {
				all[set] = append(all[set], name)
			}
		}
	}
	return all
}()

// change holds the two declarations between which the operator edits and reverts.
type change struct{ from, to layout }

func (c change) slots() slot { return slot(2 * len(c.to)) }

func (c change) layouts(w *world) (declared, earlier layout) {
	if w.reverted {
		return c.from, c.to
	}
	return c.to, c.from
}

// initial returns the healthy cluster of the first layout, after the second has been declared.
func (c change) initial() (w world) {
	for i := range c.slots() {
		if declared, controller := c.from.role(i); controller {
			w.processes[i] = process{installed | formatted | running | controls | voter | ownVote, c.from.controllers()}
		} else if declared {
			w.processes[i] = process{installed | formatted | running, c.from.controllers()}
		}
	}
	w.settle()
	return w
}

// hasReplicas reports whether both layouts have a broker. The others are drained.
func (c change) hasReplicas(i slot) bool {
	before, _ := c.from.role(i)
	after, _ := c.to.role(i)
	return isBroker(i) && before && after
}

var slotMachines = func() map[int32]string {
	all := map[int32]string{}
	for i := range slot(2 * maxMachines) {
		all[i] = machineNames[i/2]
	}
	return all
}()

// observe returns the state that weir would observe. It has the brokers' departures, as in a role change.
func (c change) observe(w *world) State {
	declared, earlier := c.layouts(w)
	s := State{
		Nodes: make([]Node, 0, c.slots()), Voters: make([]Replica, 0, w.voters()), Observers: make([]Replica, 0, w.count(following)),
		History: History{Machines: slotMachines, Switched: declared.dedicated() != earlier.dedicated()},
	}
	for i := range c.slots() {
		p, name := w.processes[i], machineNames[i/2]
		r := Replica{ID: i, Directory: currentDirectory, Address: name, CaughtUp: p.has(following)}
		if p.has(voter) {
			s.Voters = append(s.Voters, r)
		} else if p.has(following) {
			s.Observers = append(s.Observers, r)
		}
		if p.has(staleVoter) {
			s.Voters = append(s.Voters, Replica{ID: i, Directory: oldDirectory, Address: name})
		}
		if p.has(leading) {
			s.Leader = i
		}
		is, controller := declared.role(i)
		was, _ := earlier.role(i)
		if isBroker(i) && (was && !is || p.has(replaced)) {
			s.History.Departures = append(s.History.Departures, Departure{ID: i, Replaced: is, Down: is && !p.has(running)})
		}
		if s.History.RemovedController = s.History.RemovedController || !isBroker(i) && was && !is; !is {
			continue
		}
		n := Node{ID: i, Machine: name, Broker: isBroker(i), Controller: controller, Address: name, Failed: p.has(off), Runs: !isBroker(i) && p.has(running)}
		if p.has(formatted) && !p.has(replaced) {
			n.Directory = currentDirectory
		}
		if n.Broker {
			n.Mismatched = p.has(installed) && (p.has(controls) != controller || !declared.dedicated() && w.processes[i+1].has(installed))
			n.Registered, n.Stopped, n.HasReplicas, n.Bootstrap = p.has(following), !p.has(running), c.hasReplicas(i), addresses[p.known]
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

// canonical sorts the machines that have the same letters in both layouts, which gives symmetric states the same value in
// most cases.
func (c change) canonical(w world) (sorted world) {
	var order, position [maxMachines]int
	for m := range order {
		order[m] = m
	}
	for first, end := 0, 1; first < len(c.to); first, end = end, end+1 {
		for end < len(c.to) && c.from[end] == c.from[first] && c.to[end] == c.to[first] {
			end++
		}
		slices.SortStableFunc(order[first:end], func(a, b int) int {
			return cmp.Or(cmp.Compare(w.processes[2*a].facts, w.processes[2*b].facts), cmp.Compare(w.processes[2*a+1].facts, w.processes[2*b+1].facts))
		})
	}
	for to, from := range order {
		position[from] = to
	}
	sorted.reverted = w.reverted
	for i, p := range w.processes {
		known := uint8(0)
		for m := range position {
			known |= p.known >> m & 1 << position[m]
		}
		sorted.processes[2*position[i/2]+i%2] = process{p.facts, known}
	}
	return sorted
}
