package model

import (
	"slices"
	"time"

	weirzookeeper "weir/provision/zookeeper"
)

// Fault is a fault that destroys no data. It lasts until [World.Heal] at most.
type Fault string

// The faults of one machine. A partition drops packets, and does not affect the machine's connections to itself.
const (
	// Cut partitions the machine from all other machines. The workstation still reaches it.
	Cut Fault = "cut"
	// CutFrom drops only the connections that the machine opens, and CutTo only its inbound connections.
	CutFrom Fault = "cut-from"
	CutTo   Fault = "cut-to"
	// CutLink drops only the connections that the machine opens to the machine with the next number.
	CutLink Fault = "cut-link"
	// Hide partitions the machine from the workstation. The other machines still reach it.
	Hide Fault = "hide"
	// Freeze sends SIGSTOP to the machine's servers. Their ports accept connections, and systemd can still stop them.
	Freeze Fault = "freeze"
	// Lag makes the machine's broker fall behind the leaders of its partitions, for lagDuration.
	Lag Fault = "lag"
	// StopMember stops the machine's ZooKeeper member, as an administrator would. If that precedes a command, weir must
	// start the member again.
	StopMember Fault = "stop-member"
)

// The faults that concern no particular machine.
const (
	// LoseResponse lets a mutation take effect, and then makes its request or script time out.
	LoseResponse Fault = "lose-response"
	// RejectConfigs makes the controller reject every change of a config, as an AlterConfigPolicy can.
	RejectConfigs Fault = "reject-configs"
)

// MachineFaults lists the faults of one machine.
var MachineFaults = []Fault{Cut, CutFrom, CutTo, CutLink, Hide, Freeze, Lag, StopMember}

// lagDuration outlasts the removal from the ISR and the start of a command, but not a gate's timeout.
const lagDuration = 2 * time.Minute / Speedup

// disruption is the state of the faults that is not part of a machine.
type disruption struct {
	// active is true from the first fault until Heal. partitioned is true if one of them separates two machines.
	active, partitioned bool
	// next begins after the given number of further mutations, unless that is 0.
	next      Fault
	on        string
	mutations int

	losesResponse, rejectsConfigs bool
	// cutOffStops lists the machines whose broker weir has stopped while a partition kept it from its controller.
	cutOffStops []string
}

// Inject begins a fault after weir's next mutations, or now if that number is 0. machine is empty if the fault concerns none.
func (w *World) Inject(f Fault, machine string, mutations int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if mutations == 0 {
		w.inject(f, machine)
	} else {
		w.disruption.next, w.disruption.on, w.disruption.mutations = f, machine, mutations
	}
}

// injectIfDue counts a mutation.
func (s *state) injectIfDue() {
	d := &s.disruption
	if d.mutations == 0 {
		return
	}
	if d.mutations--; d.mutations == 0 {
		if s.inject(d.next, d.on); d.on != "" {
			s.unnoticed = s.now.Add(detectionDelay)
		}
	}
}

func (s *state) inject(f Fault, name string) {
	s.disruption.active = true
	s.note("fault: %s %s", f, name)
	switch f {
	case LoseResponse:
		s.disruption.losesResponse = true
	case RejectConfigs:
		s.disruption.rejectsConfigs = true
	case StopMember:
		s.stopUnit(s.machineNamed(name), weirzookeeper.Unit)
	case Freeze:
		for _, u := range s.machineNamed(name).units {
			if u.frozen = u.active && u.exited.IsZero(); u.node != nil {
				u.node.following = 0
			}
		}
		s.checkQuorum()
	case Lag:
		s.machineNamed(name).lagsUntil = s.now.Add(lagDuration)
	default:
		s.machineNamed(name).partition = f
		s.disruption.partitioned = s.disruption.partitioned || f != Hide
	}
}

// Heal ends all faults, and reports whether any had begun. It also returns the machines whose broker weir has stopped
// while it was cut off from the active controller. Such a shutdown hangs until systemd kills the broker.
func (w *World) Heal() (disrupted bool, cutOffStops []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	d := w.disruption
	if w.disruption = (disruption{}); !d.active {
		return false, nil
	}
	for _, m := range w.machines {
		m.partition, m.lagsUntil = "", time.Time{}
		for _, u := range m.units {
			if u.frozen = false; u.node != nil {
				u.node.stale = nil
			}
		}
	}
	if d.next == StopMember && d.mutations == 0 && w.machineNamed(d.on).unit(weirzookeeper.Unit).enabled {
		w.startUnit(w.machineNamed(d.on), weirzookeeper.Unit)
	}
	w.note("the faults end")
	return true, d.cutOffStops
}

// routes reports whether the machine can open a connection to another one.
func (m *machine) routes(to *machine) bool {
	return m == to || m.partition != Cut && m.partition != CutFrom && to.partition != Cut && to.partition != CutTo &&
		(m.partition != CutLink || to.number != m.number+1)
}

func (n *node) frozen() bool { return n.machine.units[n.unit].frozen }

// takeLostResponse reports whether the response to the last mutation is lost.
func (s *state) takeLostResponse() (lost bool) {
	lost, s.disruption.losesResponse = s.disruption.losesResponse, false
	return lost
}

// cutOff reports whether a partition keeps a broker from the active controller, or from ZooKeeper.
func (s *state) cutOff(n *node) bool {
	switch leader := s.leader(); {
	case !s.disruption.partitioned:
		return false
	case s.kraftControls():
		return leader != nil && !n.machine.routes(leader.machine)
	}
	serving := s.serving()
	return serving != nil && !slices.ContainsFunc(serving, func(m member) bool { return n.machine.routes(m.machine) })
}

// stepStaleMetadata lets each broker that is cut off keep the metadata that it had, in which it is still in sync.
func (s *state) stepStaleMetadata(nodes []*node) {
	if !s.disruption.partitioned {
		return
	}
	for _, n := range nodes {
		if n.serving && n.stale == nil && s.cutOff(n) {
			n.stale = s.clone()
		} else if n.stale != nil && !s.cutOff(n) && s.reachesController(n) {
			n.stale = nil
		}
	}
}
