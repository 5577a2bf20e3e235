package model

import (
	"errors"
	"maps"
	"slices"

	"weir/provision/kafka"
)

// This file has the migration from ZooKeeper to KRaft (KIP-866), and the scripts of package migration.

// migrationState is the ZkMigrationState in the metadata log.
type migrationState int

const (
	notMigrated migrationState = iota
	dualWrite
	finalized
)

// checkpoint is the state of the /migration znode.
type checkpoint int

const (
	noCheckpoint checkpoint = iota
	notCopied
	copied
)

// kraftControls reports whether the brokers' controller is the quorum's leader, rather than a broker in ZooKeeper mode.
func (s *state) kraftControls() bool {
	return s.registry.sessions == nil || s.cluster.migration == finalized || s.cluster.migration == dualWrite && s.registry.checkpoint == copied
}

// stepMigration follows Kafka's KRaftMigrationDriver, which runs on the quorum's leader.
func (s *state) stepMigration(nodes []*node, serving []member) {
	c, r, leader := &s.cluster, &s.registry, s.leader()
	if leader != nil && !leader.migrates && c.migration == dualWrite {
		c.migration = finalized
		s.commit("the migration is finalized")
	}
	if leader == nil || !leader.migrates || c.migration == finalized || !leader.reachesEnsemble(serving) {
		return
	}
	r.checkpoint = max(r.checkpoint, notCopied)
	if c.migration == notMigrated && s.allRegistered(nodes) {
		if r.checkpoint == copied {
			s.violate(Durability, "the controllers overwrite ZooKeeper with their empty metadata (KAFKA-17146)")
		}
		c.migration, r.checkpoint = dualWrite, copied
		s.commit("the metadata is copied to KRaft")
	}
	// Controllers that have migrated stay inactive if ZooKeeper does not confirm it.
	if s.kraftControls() && (r.controller != leader.id || r.kraftEpoch != c.epoch) {
		r.controller, r.kraftEpoch, r.controllerEpoch, s.changed = leader.id, c.epoch, r.controllerEpoch+1, s.now
	}
}

// allRegistered registers the migrating brokers, and reports whether all brokers with a session or a replica have.
func (s *state) allRegistered(nodes []*node) bool {
	c := &s.cluster
	for _, n := range nodes {
		if n.inZooKeeperMode() && s.inContact(n) && !slices.Contains(c.migrating, n.id) {
			c.migrating = append(slices.Clip(c.migrating), n.id)
		}
	}
	needed := slices.Collect(maps.Keys(s.registry.sessions))
	for _, p := range c.partitions {
		needed = append(needed, p.replicas...)
	}
	return len(s.registry.sessions) > 0 && !slices.ContainsFunc(needed, func(id int32) bool { return !slices.Contains(c.migrating, id) })
}

// hasNeededMajorities reports whether the quorum and the ensemble each have a majority running, if a node depends on it.
func (s *state) hasNeededMajorities() bool {
	if s.registry.sessions == nil {
		return s.hasMajority()
	}
	_, electable := s.nextLeader()
	return !slices.ContainsFunc(s.nodes(), func(n *node) bool {
		return len(n.zooKeeper) > 0 && !electable || n.needsQuorum() && !s.hasMajority()
	})
}

func (s script) stopController() error {
	s.checkStop(s.machine.unit(kafka.ControllerUnit).node)
	s.stopUnit(s.machine, kafka.ControllerUnit)
	s.machine.unit(kafka.ControllerUnit).enabled = false
	return nil
}

func (s script) restartBroker() error {
	s.stopUnit(s.machine, kafka.Unit)
	s.startUnit(s.machine, kafka.Unit)
	return nil
}

func (s script) clearController() error {
	if s.machine.unit(kafka.ControllerUnit).active {
		return errors.New("the controller is still running")
	}
	delete(s.machine.dirs, s.argsAfter("\ndelete ")[0])
	delete(s.machine.files, s.argsAfter("\nrm -f -- ")[0])
	s.discardQuorum()
	return nil
}

// discardQuorum forgets the quorum once most voters have lost their metadata, so that another migration can form a new
// one. A broker that has followed the old quorum has a later epoch, and cannot follow the new one until it restarts.
func (s *state) discardQuorum() {
	c := &s.cluster
	if s.majoritySurvives() {
		return
	}
	if len(c.voters) > 0 && s.kraftControls() {
		s.violate(Durability, "the metadata log is deleted while the brokers depend on it")
	}
	c.voters, c.levels, c.committed, c.migration, c.migrating = nil, nil, 0, notMigrated, nil
	clear(c.controllers)
	for _, n := range s.nodes() {
		n.stranded = n.stranded || n.disk().metadataEnd > 0
	}
}

func (s script) forgetMetadata() error {
	c := parseConfig(s.machine.read(s.argsAfter(`enable)=' `)[0]))
	if d := s.machine.dirs[s.argsAfter("\nfor d in ")[0]]; d != nil && c.settings["process.roles"] == "" && !c.migrates {
		d.metadataEnd = 0
	}
	return nil
}

func (s script) downgradeMetaProperties() error {
	if _, d := s.logDir(); d != nil {
		d.fromZooKeeper = true
	}
	return nil
}

// CanRollBack reports whether the cluster was created in ZooKeeper mode, and no broker has become a controller.
func (w *World) CanRollBack() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.registry.sessions != nil && w.cluster.migration != finalized && !slices.ContainsFunc(w.nodes(), func(n *node) bool { return n.isBroker && n.controller })
}

// MajoritySurvives reports whether most voters still have their metadata.
func (w *World) MajoritySurvives() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.majoritySurvives()
}

func (s *state) majoritySurvives() bool {
	surviving := 0
	for _, m := range s.machines {
		for _, d := range m.dirs {
			if s.cluster.voter(replicaKey{d.node, d.directory}) != nil {
				surviving++
			}
		}
	}
	return surviving >= s.cluster.majority()
}
