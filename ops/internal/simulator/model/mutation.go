package model

import "slices"

// mutate makes a change on weir's behalf, and records the guarantees that it violates.
func (w *World) mutate(m Mutation, change func()) {
	check := func() {}
	if w.now.After(w.unnoticed) {
		check = w.guarantees(m)
	}
	w.note("weir: %s", describe(m))
	w.checkLocks(m)
	change()
	check()
	w.injectIfDue()
	if m.world = w; w.OnMutation != nil {
		w.OnMutation(m)
	}
}

func (m Mutation) String() string { return describe(m) }

func describe(m Mutation) string {
	if m.Machine == "" {
		return m.Text
	}
	return m.Machine + ": " + m.Text
}

// guarantees observes the cluster before a mutation, and returns the function that checks it afterwards.
func (s *state) guarantees(m Mutation) (check func()) {
	hadMajority, writable, short := s.hasNeededMajorities(), s.writablePartitions(), s.underReplicated()
	n := s.servingBroker(m.Machine)
	// A broker that has just been unfenced was still down when its gate passed.
	registered := n != nil && s.unfenced(n.id) && s.controlled() && s.now.Sub(s.cluster.brokers[n.id].unfenced) > detectionDelay
	if n != nil && short != "" && s.isStuck(n) {
		short = ""
	}
	cutOff := n != nil && s.cutOff(n)
	stopped := s.checkLeadership(m, n)
	return func() {
		if hadMajority && !s.hasNeededMajorities() {
			s.violate(Availability, "%s took the quorum below a majority", describe(m))
		}
		now := s.writablePartitions()
		for _, p := range s.cluster.partitions {
			if writable[p.name()] && !now[p.name()] {
				s.violate(Availability, "%s took partition %s below its minimum ISR", describe(m), p.name())
			}
		}
		if n == nil || s.servingBroker(m.Machine) == n {
			return
		}
		stopped()
		// A removed broker that has returned is uninstalled at any time.
		holds := func(p *partition) bool { return slices.Contains(p.replicas, n.id) }
		if registered && short != "" && (n.machine.unit(n.unit).active || slices.ContainsFunc(s.cluster.partitions, holds)) {
			s.violate(FullISR, "%s while %s", describe(m), short)
		}
		if cutOff {
			s.disruption.cutOffStops = append(slices.Clip(s.disruption.cutOffStops), m.Machine)
		}
	}
}

// servingBroker returns the broker that serves clients on a machine, or nil.
func (s *state) servingBroker(machine string) *node {
	for _, n := range s.nodes() {
		if n.serving && n.machine.name == machine {
			return n
		}
	}
	return nil
}

// underReplicated describes a partition without a full ISR, or returns "". It ignores an ISR that has shrunk since a gate
// could have passed, as when the first broker of a batch has just stopped.
func (s *state) underReplicated() string {
	for _, p := range s.cluster.partitions {
		if len(p.isr) < len(p.replicas) && s.now.Sub(p.lastFull) > detectionDelay {
			return p.String()
		}
	}
	return ""
}
