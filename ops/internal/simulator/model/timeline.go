package model

import (
	"fmt"
	"slices"
	"time"

	weirzookeeper "weir/provision/zookeeper"
)

// observation lists the servers that were absent from the cluster when weir contacted it.
type observation struct {
	at time.Time
	// tick and events identify the state that was observed.
	tick   time.Time
	events int
	absent []absence
}

// absence describes a server that has started but not joined the cluster, or has stopped but not left it.
type absence struct {
	machine string
	since   time.Time
	problem string
}

// extendTimeline adds an observation if the cluster may have changed.
func (w *World) extendTimeline() {
	if last := len(w.timeline) - 1; last < 0 || !w.timeline[last].tick.Equal(w.now) || w.timeline[last].events != len(w.events) {
		w.timeline = append(w.timeline, observation{time.Now(), w.now, len(w.events), w.absences()})
	}
}

func (s *state) absences() (all []absence) {
	for _, m := range s.machines {
		for _, name := range nodeUnits {
			if u := m.units[name]; u != nil && u.active {
				if problem := s.notJoined(u.node, u.started); problem != "" {
					all = append(all, absence{m.name, u.requested, name + " " + problem})
				}
			}
		}
		if u := m.units[weirzookeeper.Unit]; u != nil && u.active && !slices.ContainsFunc(s.serving(), func(other member) bool { return other.pid == u.pid }) {
			all = append(all, absence{m.name, u.started, "the ZooKeeper member is not serving"})
		}
	}
	for _, r := range s.cluster.brokers {
		m := s.machineAt(r.endpoints[0].host)
		for _, u := range m.units {
			if !r.fenced && u.pid == r.incarnation && !u.active && !u.enabled {
				all = append(all, absence{m.name, s.now, "the removed broker is still registered"})
			}
		}
	}
	return all
}

// notJoined describes the step that a node has not completed since it started, or returns "".
func (s *state) notJoined(n *node, started time.Time) string {
	switch {
	case n == nil || !n.ready || n.isBroker && !n.serving:
		return "is still starting"
	case !n.isBroker && s.cluster.voter(n.key()) != nil && s.hasMajority() && !s.inContact(n) && !s.cluster.fetched[n.key()].After(started):
		// A new quorum's first voter has no leader yet, and a leader may resign right after a voter has caught up.
		return "does not follow the quorum's leader"
	}
	for _, p := range s.cluster.partitions {
		if n.isBroker && slices.Contains(p.replicas, n.id) && !slices.Contains(p.isr, n.id) {
			return "is not in the ISR of " + p.name()
		}
	}
	return ""
}

// CheckWasBack returns an error unless the servers that were started or removed on a machine since switched had joined or left the
// cluster at a later time.
func (w *World) CheckWasBack(machine string, switched, at time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, o := range slices.Backward(w.timeline) {
		if o.at.After(at) {
			continue
		}
		for _, a := range o.absent {
			if a.machine == machine && a.since.After(switched.Add(-tick)) {
				return fmt.Errorf("%s: %s", machine, a.problem)
			}
		}
		break
	}
	return nil
}
