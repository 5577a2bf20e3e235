package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/startcheck"
)

// startWait is the default of the bounded wait, and the time for which weir's own start admits an empty node.
const startWait = 2 * time.Minute / Speedup

// startCheck is the state of package startcheck for one unit.
type startCheck struct {
	// startedByWeir is cleared once the node has run. overridden is true until then.
	startedByWeir time.Time
	overridden    bool
	// waiting is true while the check holds the node back. since is when its bounded wait began to count, if it does.
	waiting bool
	since   time.Time
}

func (u *unit) statusText() string {
	if u.check.waiting && u.node != nil {
		return "waiting: its data is incomplete"
	}
	return ""
}

// CutPower turns all machines off without a shutdown, until [World.Boot].
func (w *World) CutPower() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.machines {
		m.lost = true
		for _, u := range m.units {
			*u = unit{enabled: u.enabled}
		}
	}
	w.checkQuorum()
	w.note("all machines lose power")
}

// Boot turns a machine on, and starts all its enabled units.
func (w *World) Boot(name string) {
	w.alter(name, "boots", func(m *machine) {
		m.lost = false
		for _, u := range slices.Sorted(maps.Keys(m.units)) {
			if m.units[u].enabled {
				w.startUnit(m, u)
			}
		}
	})
}

// RemoveStartCheck returns a machine to a release without the check.
func (w *World) RemoveStartCheck(name string) {
	w.alter(name, "has no start check", func(m *machine) { delete(m.files, startcheck.DropIn(kafka.Unit)) })
}

// ShortenLogs removes the second half of a stopped broker's records, and DeleteLogs its replicas. Both keep its checkpoint.
func (w *World) ShortenLogs(name string) {
	w.damageLogs(name, func(logs map[string]int64, partition string) { logs[partition] /= 2 })
}

// DeleteLogs is described with [World.ShortenLogs].
func (w *World) DeleteLogs(name string) {
	w.damageLogs(name, func(logs map[string]int64, partition string) { delete(logs, partition) })
}

func (w *World) damageLogs(name string, damage func(logs map[string]int64, partition string)) {
	w.alter(name, "has lost committed records", func(m *machine) {
		for _, d := range m.dirs {
			d.committed, d.cleanShutdown = maps.Clone(d.logs), 0
			for partition := range d.committed {
				damage(d.logs, partition)
			}
		}
		for _, p := range w.cluster.partitions {
			p.acknowledged = min(p.acknowledged, w.longestLog(p))
		}
	})
}

// holdsBack runs one poll of the start check, and reports whether the node keeps waiting.
func (s *state) holdsBack(n *node) bool {
	c, d := &n.machine.units[n.unit].check, n.disk()
	waited := c.waiting
	noLog := d == nil || d.unused && n.controller && d.checkpoint == ""
	if c.waiting = false; n.machine.files[startcheck.DropIn(n.unit)] != nil && !c.overridden && (!noLog || s.now.Sub(c.startedByWeir) > startWait) {
		blocking, lostReplicas := s.blockingReplicas(n)
		for _, p := range blocking {
			s.electBestCopy(n, p)
		}
		c.waiting = noLog && !n.inZooKeeperMode() || len(blocking) > 0 && !s.waitIsOver(n, c, lostReplicas)
	}
	if waited && !c.waiting {
		n.started = s.now
		s.note("the wait of %s ends", n)
	}
	return c.waiting
}

// blockingReplicas returns the incomplete replicas that a broker could lead, as far as it can tell.
func (s *state) blockingReplicas(n *node) (all []*partition, lostReplicas bool) {
	d := n.disk()
	if !n.isBroker || d != nil && d.committed == nil {
		return nil, false
	}
	informed := slices.ContainsFunc(s.nodes(), func(other *node) bool { return other.serving })
	if n.inZooKeeperMode() {
		informed = n.reachesEnsemble(s.serving())
	}
	for _, p := range s.cluster.partitions {
		awaited := slices.Contains(p.isr, n.id) || slices.Contains(p.lastKnown, n.id) || d == nil && slices.Contains(p.elr, n.id)
		if len(p.replicas) == 1 || !slices.Contains(p.replicas, n.id) || informed && !awaited {
			continue
		}
		if d == nil {
			all, lostReplicas = append(all, p), true
		} else if end, exists := d.logs[p.name()]; end < d.committed[p.name()] {
			all, lostReplicas = append(all, p), lostReplicas || !exists
		}
	}
	return all, lostReplicas
}

// electBestCopy gives an offline partition a leader, if all its other replicas are running and one has every remaining record.
func (s *state) electBestCopy(n *node, p *partition) {
	others, nodes := without(p.replicas, n.id), s.nodes()
	if p.leader != noLeader || !s.controlled() || slices.ContainsFunc(others, func(id int32) bool { return !s.unfenced(id) || s.broker(id, nodes) == nil }) {
		return
	}
	end := func(id int32) int64 { return s.broker(id, nodes).disk().logs[p.name()] }
	best := slices.MaxFunc(others, func(a, b int32) int { return cmp.Compare(end(a), end(b)) })
	if d := n.disk(); d == nil && s.minISR(p) > 1 || d != nil && end(best) >= d.committed[p.name()] {
		p.isr, p.elr = nil, nil
		s.makeLeader(p, best, nodes)
		s.commit("the start check on %s elects broker %d for %s", n.machine.name, best, p.name())
	}
}

// waitIsOver counts only the time in which the cluster could have served.
func (s *state) waitIsOver(n *node, c *startCheck, lostReplicas bool) bool {
	available, up := s.leader() != nil || s.serving() != nil, 0
	for _, address := range n.bootstrap {
		if !s.machineAt(listenerAt("", address).host).lost {
			up++
		}
	}
	if available && !lostReplicas && s.isFirstWaiter(n) {
		return true
	}
	limit, needed := startWait, n.controller && !available && 2*up > len(n.bootstrap)
	if lostReplicas {
		limit *= 2
	}
	if !needed && (lostReplicas || !available) {
		c.since = time.Time{}
		return false
	}
	c.since, s.changed = cmp.Or(c.since, s.now), s.now
	return s.now.Sub(c.since) > limit
}

// isFirstWaiter reports whether all brokers of a ZooKeeper cluster wait with short logs, and this one is missing the
// fewest records.
func (s *state) isFirstWaiter(n *node) bool {
	if !n.inZooKeeperMode() {
		return false
	}
	for _, m := range s.machines {
		u := m.units[kafka.Unit]
		if u == nil || u.node == n {
			continue
		}
		if u.node == nil || !u.check.waiting {
			return false
		}
		_, lostReplicas := s.blockingReplicas(u.node)
		order := cmp.Or(cmp.Compare(u.node.missingRecords(), n.missingRecords()), cmp.Compare(u.node.id, n.id))
		if lostReplicas || order < 0 {
			return false
		}
	}
	return true
}

func (n *node) missingRecords() (total int64) {
	for partition, committed := range n.disk().committed {
		total += max(0, committed-n.disk().logs[partition])
	}
	return total
}

func (s script) readWait() {
	n := s.machine.unit(kafka.Unit).node
	if n == nil || n.disk() == nil {
		return
	}
	blocking, lostReplicas := s.blockingReplicas(n)
	switch {
	case !lostReplicas:
		s.row("bounded")
	case s.now.Sub(n.started) > startWait:
		s.row("stuck")
	default:
		s.row("unbounded")
	}
	for _, p := range blocking {
		s.row(fmt.Sprint(p.topic, " ", p.index, n.disk().logs[p.name()], n.disk().committed[p.name()]))
	}
}

func (s script) overrideStartCheck() error {
	s.machine.unit(kafka.Unit).check.overridden = true
	return nil
}
