package model

import (
	"cmp"
	"maps"
	"slices"
)

// Halting is violated if a broker with damaged replicas gets a new leader epoch, other than by giving up its leadership.
const Halting Invariant = "no change makes another broker halt"

// haltingDefects keep a broker from writing a new leader epoch to its replicas' directories.
var haltingDefects = []Defect{
	DeletedDirectory, RenamedReplica, WrongOwner, HiddenDamage, MovedReplicas, ReadOnlyReplicas,
}

// checkNewEpoch is called before a partition gets a new leader.
func (s *state) checkNewEpoch(p *partition, nodes []*node) {
	for _, id := range p.replicas {
		if n := s.broker(id, nodes); n != nil && id != p.leader && s.unfenced(id) && slices.Contains(haltingDefects, n.machine.defect) {
			s.violate(Halting, "broker %d cannot write the new leader epoch of %s", id, p.name())
		}
	}
}

// checkFiles prints the result of a scan.
func (s script) checkFiles() {
	dir, n := s.argsAfter("set -- ")[0], s.machine.unit(s.argsAfter("\nunit=")[0]).node
	if s.machine.defect == FailingScan || s.machine.defect == HiddenDamage {
		return
	}
	if n != nil {
		dir = cmp.Or(dir, n.dir)
		s.row("node", n.id, n.incarnation, len(n.settings["process.roles"]))
	}
	s.printNextJava()
	if d := s.machine.dirs[dir]; d != nil {
		s.printDamage(dir, slices.Sorted(maps.Keys(d.logs)))
	}
	s.printEnd()
}

func (s script) printNextJava() {
	if s.machine.defect == OldJava {
		s.row("java", "found", "JAVA_HOME", "/opt/jdk8/bin/java", "1.8.0_402")
		return
	}
	s.row("java", "found", "PATH", "/usr/bin/java", "17.0.15")
}

func (s script) printDamage(dir string, replicas []string) {
	switch s.machine.defect {
	case EmptyQuorumState:
		s.row("empty", dir, "__cluster_metadata-0/quorum-state", "is empty")
	case ForeignDirectory:
		s.row("foreign", dir, "backup", "is not a partition's directory")
	case MissingProgram:
		s.row("installation", "/opt", "kafka-server-start.sh", "is missing")
	}
	for _, name := range replicas {
		switch s.machine.defect {
		case DeletedSegment, DeletedDirectory:
			s.row("log", dir, name+"/0.log", "is missing")
		case RenamedReplica:
			s.row("log", dir, name, "was renamed to "+name+".bak")
		case MovedReplicas:
			s.row("log", dir, name, "is missing")
		case ReadOnlyReplicas:
			s.row("mode", dir, name, "has the mode dr-xr-xr-x, so the node cannot use it")
		case WrongOwner:
			s.row("owner", dir, name, "is owned by uid 0")
		}
	}
}

func (s script) recreateDirectories() error {
	if s.machine.defect == DeletedDirectory || s.machine.defect == MovedReplicas {
		s.machine.defect = DeletedSegment
	}
	return nil
}

func (s script) checkKeyStores() {
	if s.machine.defect == BadKeyStore {
		s.row("installed", "its key store is invalid")
	}
	s.printEnd()
}
