package model

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
)

// Defect is a lasting fault of a machine.
type Defect string

// The defects. Each takes effect when weir or a node next meets it.
const (
	// CrashLoop makes the machine's nodes exit when they start.
	CrashLoop Defect = "crash-loop"
	// SmallHeap makes the broker crash shortly after its log cleaner is reconfigured.
	SmallHeap Defect = "small-heap"
	// StrayFiles puts files that do not belong to Kafka into the empty data directories.
	StrayFiles Defect = "stray-files"
	// CorruptLog gives the metadata log an invalid checksum.
	CorruptLog Defect = "corrupt-log"
	// HungShutdown keeps the machine from rebooting.
	HungShutdown Defect = "hung-shutdown"
	// LateElection keeps the machine's broker from leading as the last known leader until a preferred election, for which Kafka
	// can wait five minutes.
	LateElection Defect = "late-election"
	// NoHeartbeat gets the machine's broker fenced, while its controller keeps voting.
	NoHeartbeat Defect = "no-heartbeat"
	// DeletedSegment takes a segment from each of the broker's replicas, until replicas are deleted.
	DeletedSegment Defect = "deleted-segment"
	// DeletedDirectory, RenamedReplica and WrongOwner affect all of the broker's replicas; see [Halting].
	DeletedDirectory Defect = "deleted-directory"
	RenamedReplica   Defect = "renamed-replica"
	WrongOwner       Defect = "wrong-owner"
	// MovedReplicas and ReadOnlyReplicas also affect all of them.
	MovedReplicas    Defect = "moved-replicas"
	ReadOnlyReplicas Defect = "read-only-replicas"
	// FailingScan ends the scan of the files early. HiddenDamage combines it with DeletedDirectory.
	FailingScan  Defect = "failing-scan"
	HiddenDamage Defect = "hidden-damage"
	// ForeignDirectory, MissingProgram and BadKeyStore only appear in the results of weir's checks.
	ForeignDirectory Defect = "foreign-directory"
	MissingProgram   Defect = "missing-program"
	BadKeyStore      Defect = "bad-key-store"
	// OldJava is a JAVA_HOME that is too old for any service. It also appears only in the results of the checks.
	OldJava Defect = "old-java"
	// ChangedTrust is a trust store that the Raft client of the machine's broker has not loaded, until it restarts.
	ChangedTrust Defect = "changed-trust"
	// EmptyQuorumState truncates that file of the metadata log.
	EmptyQuorumState Defect = "empty-quorum-state"
)

// Defects lists all defects.
var Defects = []Defect{
	CrashLoop, SmallHeap, StrayFiles, CorruptLog, HungShutdown, LateElection, NoHeartbeat, DeletedSegment, EmptyQuorumState,
	DeletedDirectory, RenamedReplica, WrongOwner, FailingScan, HiddenDamage, ForeignDirectory, MissingProgram, BadKeyStore,
	OldJava, MovedReplicas, ReadOnlyReplicas, ChangedTrust,
}

// RaiseLevels is the text of the mutation that finalizes an upgrade, or converts a static quorum.
const RaiseLevels = "raise the feature levels"

// The delays after a change of a dynamic setting.
const (
	reloadDelay      = 2 * time.Second / Speedup
	outOfMemoryDelay = 8 * time.Second / Speedup
)

func (w *World) alter(name, event string, change func(*machine)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(w.machineNamed(name))
	w.note("%s %s", name, event)
}

// Damage gives a machine a defect.
func (w *World) Damage(name string, d Defect) {
	w.alter(name, "has the defect "+string(d), func(m *machine) { m.defect = d })
}

// MoveReplicas moves the replicas of a stopped broker out of its log directories, which ends a [DeletedSegment].
func (w *World) MoveReplicas(name string) {
	w.alter(name, "has no replicas on its disks", func(m *machine) {
		m.defect = ""
		for _, d := range m.dirs {
			d.starts = nil
			clear(d.logs)
		}
	})
}

// Reinstall reinstalls a machine's operating system, and keeps its data disks.
func (w *World) Reinstall(name string) {
	w.alter(name, "is reinstalled with its data", func(m *machine) {
		dirs := m.dirs
		w.wipe(name).dirs = dirs
	})
}

// EmptyController replaces the disk of a machine's separate controller with an empty one.
func (w *World) EmptyController(name string) {
	w.alter(name, "has lost its controller's disk", func(m *machine) {
		dir := m.unit(kafka.ControllerUnit).node.dir
		w.stopUnit(m, kafka.ControllerUnit)
		delete(m.dirs, dir)
	})
}

// DeleteControllerData deletes the directory of a machine's separate controller, which keeps running with its open files.
func (w *World) DeleteControllerData(name string) {
	w.alter(name, "has lost its running controller's data", func(m *machine) { m.unit(kafka.ControllerUnit).node.disk().deleted = true })
}

// DeleteMetadataLog deletes only the metadata log of a machine's running controller.
func (w *World) DeleteMetadataLog(name string) {
	w.alter(name, "has lost its running controller's metadata log", func(m *machine) {
		for _, u := range m.units {
			if u.node != nil && u.node.controller {
				u.node.disk().logDeleted = true
			}
		}
	})
}

// ExpireFollowers makes a machine's broker delete the records of the partitions that it follows, while it stays in their ISRs.
func (w *World) ExpireFollowers(name string) {
	w.alter(name, "has expired the records of its followers", func(m *machine) {
		n := m.unit(kafka.Unit).node
		n.disk().starts = map[string]int64{}
		for _, p := range w.cluster.partitions {
			if p.leader != n.id {
				n.disk().starts[p.name()] = n.disk().logs[p.name()]
			}
		}
	})
}

func (w *World) swapDisks(name, event string, change func(*logDir)) {
	w.Stop(name)
	w.alter(name, event, func(m *machine) {
		for _, d := range m.dirs {
			change(d)
		}
	})
}

// RestoreSnapshot stops a machine's nodes, and replaces its disks with an older snapshot.
func (w *World) RestoreSnapshot(name string) {
	w.swapDisks(name, "has an old snapshot of its disks", func(d *logDir) {
		d.used, d.cleanShutdown = d.used.Add(-time.Hour), 0
		for partition := range d.logs {
			d.logs[partition] /= 2
		}
	})
}

// Age stops a machine's nodes, as if they had stopped an hour ago.
func (w *World) Age(name string) {
	w.swapDisks(name, "has been stopped for an hour", func(d *logDir) { d.used = d.used.Add(-time.Hour) })
}

// MountOtherEnsemble gives a machine the ZooKeeper data of an ensemble with a higher epoch.
func (w *World) MountOtherEnsemble(name string) {
	w.alter(name, "has the data of another ensemble", func(m *machine) { m.memberEpoch = w.ensemble.epoch + 100 })
}

// MountOtherCluster stops a machine's nodes, and gives it the disks of another cluster.
func (w *World) MountOtherCluster(name string) {
	w.swapDisks(name, "has the disks of another cluster", func(d *logDir) { d.cluster = "b3RoZXItY2x1c3Rlci1pZA" })
}

// MountOtherNode stops a machine's nodes, and gives it the disks of another node.
func (w *World) MountOtherNode(name string) {
	w.swapDisks(name, "has the disks of another node", func(d *logDir) { d.node += 50 })
}

// BeforeResponse calls do, which may use the World, before weir learns the result of the mutation.
func (m Mutation) BeforeResponse(do func()) {
	m.world.unnoticed = m.world.now.Add(detectionDelay)
	m.world.mu.Unlock()
	defer m.world.mu.Lock()
	do()
}

// reconfigure begins the effects of a dynamic setting on a node.
func (c call) reconfigure(n *node, config kmsg.IncrementalAlterConfigsRequestResourceConfig) {
	switch {
	case strings.HasSuffix(config.Name, ".ssl.keystore.location") && n.loadStores() != nil:
		n.reloads = c.now.Add(reloadDelay)
	case strings.HasPrefix(config.Name, "log.cleaner.") && n.machine.defect == SmallHeap && config.Op == kmsg.IncrementalAlterConfigOpSet:
		n.crashes = c.now.Add(outOfMemoryDelay)
		if short := c.underReplicated(); short != "" {
			c.violate(FullISR, "the log cleaner of %s was reconfigured while %s", n, short)
		}
	}
}

// stepReconfiguration completes the effects that reconfigure has begun.
func (s *state) stepReconfiguration() {
	for _, n := range s.nodes() {
		if !n.reloads.IsZero() && s.now.After(n.reloads) {
			n.stores, n.reloads = n.loadStores(), time.Time{}
		}
		if !n.crashes.IsZero() && s.now.After(n.crashes) {
			s.exit(n, "java.lang.OutOfMemoryError: Java heap space")
		}
	}
}

// staticVoters returns the voters that a node's settings list, if any. The model tells them apart by their directories, so
// a static quorum cannot replace a disk.
func (s *state) staticVoters(c *config) (all []voter) {
	for entry := range strings.SplitSeq(c.settings[kafka.VotersKey], ",") {
		if _, address, listed := strings.Cut(entry, "@"); listed {
			at := listenerAt(c.controllerNames[0], address)
			for _, d := range s.machineAt(at.host).dirs {
				all = append(all, voter{replicaKey{d.node, d.directory}, []listener{at}})
			}
		}
	}
	return all
}

// formStaticQuorum lets the first controllers of a static quorum elect a leader.
func (s *state) formStaticQuorum(n *node) {
	voters := s.staticVoters(n.config)
	if d := n.disk(); len(voters) > 0 && d.metadataEnd == 0 && slices.ContainsFunc(voters, func(v voter) bool { return v.id == n.id }) {
		d.initialVoters, d.levels[kafka.KRaftVersion] = voters, 0
	}
}

func (c *cluster) isStatic() bool { return len(c.voters) > 0 && c.levels[kafka.KRaftVersion] == 0 }
