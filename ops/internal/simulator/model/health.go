package model

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
)

// Layout lists the machines of a cluster's brokers and voters, by node ID.
type Layout struct {
	Brokers, Voters map[int32]string
	// Members holds the machines of the ZooKeeper ensemble, by myid.
	Members map[int]string
	// Replicas holds the replication factors of the declared topics.
	Replicas map[string]int
}

// CheckHealth returns an error unless exactly the given nodes run, and all replicas have every record.
func (w *World) CheckHealth(want Layout) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.checkHealth(want)
}

func (s *state) checkHealth(want Layout) error {
	if err := s.checkMembers(want.Members); err != nil {
		return err
	}
	if !s.controlled() {
		return errors.New("there is no active controller")
	}
	got, nodes := Layout{Brokers: map[int32]string{}, Voters: map[int32]string{}}, s.nodes()
	for _, n := range nodes {
		if u := n.machine.units[manualUnit]; u != nil && (u.enabled || u.active) {
			return fmt.Errorf("%s on %s has not been disabled", manualUnit, n.machine.name)
		}
		if !n.reloads.IsZero() && n.loadStores() != n.stores || !n.crashes.IsZero() {
			return fmt.Errorf("a dynamic setting has yet to take effect on %s", n)
		}
		if !s.reachesController(n) {
			return fmt.Errorf("%s cannot reach the active controller", n)
		}
		if n.isBroker && s.unfenced(n.id) && s.broker(n.id, nodes) == n {
			got.Brokers[n.id] = n.machine.name
		}
		if n.controller && s.cluster.voter(n.key()) == nil {
			return fmt.Errorf("%s is a controller, but not a voter", n)
		}
		if n.controller {
			got.Voters[n.id] = n.machine.name
		}
	}
	switch {
	case !maps.Equal(got.Brokers, want.Brokers):
		return fmt.Errorf("the running brokers are %v, not %v", got.Brokers, want.Brokers)
	case !maps.Equal(got.Voters, want.Voters) || len(s.cluster.voters) != len(want.Voters):
		return fmt.Errorf("of %d voters, %v are running, not %v", len(s.cluster.voters), got.Voters, want.Voters)
	}
	for _, p := range s.cluster.partitions {
		if n, declared := want.Replicas[p.topic]; declared && n != len(p.replicas) {
			return fmt.Errorf("%s, but %d replicas are declared", p, n)
		}
		if p.leader == noLeader || len(p.isr) < len(p.replicas) || len(p.since) > 0 {
			return errors.New(p.String())
		}
	}
	return nil
}

// Settled reports whether the cluster will stay as it is unless something is done to it.
func (w *World) Settled() bool {
	c := w.Clone()
	began := c.now
	c.advance(began.Add(longestDelay))
	return !c.changed.After(began)
}

// CheckRestarts returns an error unless the cluster becomes healthy again after a restart of each node in turn, and
// after a crash of all nodes. It does not change the world.
func (w *World) CheckRestarts(want Layout) error {
	c := w.Clone()
	c.events = nil
	for _, n := range c.nodes() {
		c.stopUnit(n.machine, n.unit)
		c.startUnit(n.machine, n.unit)
		if err := c.awaitHealth(want); err != nil {
			return fmt.Errorf("after a restart of %s: %w; %v", n, err, c.events)
		}
	}
	for _, n := range c.nodes() {
		c.exit(n, "killed")
	}
	if err := c.awaitHealth(want); err != nil {
		return fmt.Errorf("after a crash of all nodes: %w", err)
	}
	if len(c.faults) > 0 {
		return c.faults[0]
	}
	return nil
}

// recoveryTimeout allows for one failed attempt to register.
const recoveryTimeout = 2 * registerTimeout

func (s *state) awaitHealth(want Layout) (err error) {
	for deadline := s.now.Add(recoveryTimeout); s.now.Before(deadline); {
		s.advance(s.now.Add(4 * tick))
		if err = s.checkHealth(want); err == nil {
			break
		}
	}
	return err
}

// CreateACL grants a principal access.
func (w *World) CreateACL(principal string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.cluster.acls, principal) {
		w.cluster.acls = append(w.cluster.acls, principal)
	}
}

// AddLeftovers adds what stays in the metadata of a cluster with a history: the ACL of a removed user, and the
// registration of a removed controller that ran the given version.
func (w *World) AddLeftovers(version string) {
	w.CreateACL("User:removed")
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cluster.controllers[2900] = &registration{version: version, endpoints: []listener{{kafka.ControllerListener, "10.0.0.250", 9097}}}
}

// Principals returns the principals that can read data without a node's certificate, in sorted order.
func (w *World) Principals() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := slices.Clone(w.cluster.acls)
	for _, n := range w.nodes() {
		if n.isSuperUser(anonymous) || n.settings["allow.everyone.if.no.acl.found"] == "true" {
			all = append(all, anonymous)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
