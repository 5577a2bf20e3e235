package simulator

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/simulator/model"
	"weir/provision/inventory"
)

// migrationVersion is the Kafka version that supports both ZooKeeper and KRaft.
const migrationVersion = "3.9.2"

// metadataStore stands for kafka.mode and the presence of the zookeeper section.
type metadataStore int

const (
	inKRaft metadataStore = iota
	inZooKeeper
	inBoth
)

// members returns the value of zookeeper.members: the machines of the first brokers.
func (f stackFile) members() map[string]int {
	all := map[string]int{}
	for _, id := range f.brokers[:cmp.Or(f.ensembleSize, 3)] {
		now, _ := f.current(id)
		all[model.Name(now)] = id
	}
	return all
}

// toggleMigration begins the migration to KRaft, or rolls it back.
func toggleMigration(s *session) {
	s.file.metadata = map[metadataStore]metadataStore{inZooKeeper: inBoth, inBoth: inZooKeeper}[s.file.metadata]
}

// offers reports whether an edit applies to the cluster's mode and version.
func (s *session) offers(edit string) bool {
	switch edit {
	case "heap", "add", "remove", "revert":
		return true
	case "migrate":
		return s.file.metadata != inKRaft
	case "drop-zookeeper":
		return s.file.metadata == inBoth
	case "upgrade":
		return s.file.metadata == inKRaft && s.applied.metadata == inKRaft
	}
	return s.applied.version != migrationVersion
}

// edits returns the edits that apply to the cluster.
func (s *session) edits() map[string]func(*session) {
	offered := maps.Clone(edits)
	maps.DeleteFunc(offered, func(name string, _ func(*session)) bool { return !s.offers(name) })
	return offered
}

// replaceOneAtATime takes back the replacement of the lowest machine that is still in the cluster and is not lost.
func replaceOneAtATime(s *session, match []string) []string {
	s.log("(the operator follows %q)", match[0])
	for _, old := range s.applied.machines() {
		if s.file.successors[old] != 0 && !slices.Contains(s.lost, old) {
			s.file = s.file.withSuccessor(old, 0)
			break
		}
	}
	return []string{"up"}
}

// replacesMember reports whether a stack file replaces a machine of the ensemble. The old member stops before the new one
// has the data, so the ensemble cannot lose another until the update has finished.
func (s *session) replacesMember(f stackFile) bool {
	return s.applied.metadata != inKRaft && !maps.Equal(f.members(), s.applied.members())
}

// lostQuorumInMigration reports whether the lost machine had two of four votes, which a finalization cannot avoid between
// adding its first two voters. Kafka 3.9 has no quorum recovery.
func (s *session) lostQuorumInMigration() bool {
	return s.applied.metadata == inBoth && s.begun.metadata == inKRaft && !s.world.MajoritySurvives()
}

// withoutStops removes the stops from the random actions of a cluster that uses ZooKeeper. Together with a loss, they
// can leave the lost broker as the only member of an ISR, whose repair takes more than five commands.
func (s *session) withoutStops(actions []string) []string {
	return slices.DeleteFunc(actions, func(action string) bool { return s.applied.metadata != inKRaft && strings.HasPrefix(action, "stop") })
}

// membersOf returns the machines of a cluster's ZooKeeper members, by ID.
func membersOf(c inventory.Cluster) map[int]string {
	all := map[int]string{}
	if c.ZooKeeper != nil {
		for machine, id := range c.ZooKeeper.Members {
			all[id] = machine
		}
	}
	return all
}
