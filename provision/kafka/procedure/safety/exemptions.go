package safety

import (
	"slices"

	"weir/provision/kafka/data/storage"
	"weir/provision/machine"
)

// Exemption is a case in which some checks do not block a change.
type Exemption struct {
	Checks []Check
	// Case and Reason are sentences for the reference.
	Case, Reason string
	// Warns is true if the fact is still reported.
	Warns bool

	// Exactly one of these is set. The facts from which a whole intent is exempt are not collected.
	intent func(Intent) bool
	when   func(situation) bool
}

// situation is one objection to an intent.
type situation struct {
	f Facts
	i Intent
	Objection
}

func (s situation) own() bool { return s.i.stops(s.Node.ID) }

// movesLeaders reports whether the change starts new leader epochs, or stops a voter.
func (s situation) movesLeaders() bool {
	return s.i.Action == ChangeLeaders || slices.ContainsFunc(s.i.Nodes, func(id int32) bool { n, _ := s.f.node(id); return s.f.serves(n) })
}

// losesLeadership reports whether the change replaces the node as the partition's leader.
func (s situation) losesLeadership() bool {
	return s.i.Action == ChangeLeaders && s.Partition.Leader == s.Node.ID && s.Partition.Replicas[0] != s.Node.ID
}

// movesBack reports whether the partition keeps its leader, and the node moves back in the order of its replicas.
func (s situation) movesBack() bool {
	from := slices.Index(s.Assigned, s.Node.ID)
	to := slices.Index(s.Partition.Replicas, s.Node.ID)
	return from >= 0 && to > from && s.Partition.Replicas[0] == s.Partition.Leader
}

func (e Exemption) covers(s situation) bool {
	return slices.Contains(e.Checks, s.Check) && (e.intent != nil && e.intent(s.i) || e.when != nil && e.when(s))
}

func (i Intent) needs(c Check) bool {
	return !slices.ContainsFunc(Exemptions(), func(e Exemption) bool { return slices.Contains(e.Checks, c) && e.intent != nil && e.intent(i) })
}

// Exemptions returns every case in which a fact that is bad or unknown does not block a change. The first match applies.
func Exemptions() []Exemption {
	files := []Check{Replicas, DataFiles, StartupFiles, Installation, Java, KeyStores, Scanned}
	return []Exemption{{
		Checks: files, Case: "Another node is down.", Reason: "It cannot halt, and the ISR and the quorum already count it as missing.",
		when: func(s situation) bool { return !s.own() && !s.f.serves(s.Node) },
	}, {
		Checks: files, Case: "The node that stops is already down.", Reason: "No leader changes, and the change may be its repair. `ops roll` still checks that node's own files.",
		when: func(s situation) bool {
			if s.own() {
				return !s.f.serves(s.Node) && (s.i.Path != Roll || s.Unknown)
			}
			return !s.movesLeaders()
		},
	}, {
		Checks: files, Case: "The node is removed.",
		Reason: "Its files are not used again, and may be the reason for the change.",
		when:   func(s situation) bool { return s.own() && s.i.Action == Remove },
	}, {
		Checks: []Check{Replicas, DataFiles, StartupFiles}, Case: "An update adopts a running server.",
		Reason: "The scan knows only the user and the open files of weir's own unit. The start check compares the logs before the new unit serves them.",
		when:   func(s situation) bool { return s.i.Path == Update && !s.Node.Scan.Running },
	}, {
		Checks: []Check{StartupFiles, Installation, Java}, Case: "The file belongs to a node that keeps running.",
		Reason: "Only its own start reads the file. The quorum's rule covers other voters' metadata logs.",
		when:   func(s situation) bool { return !s.own() },
	}, {
		Checks: []Check{StartupFiles}, Case: "A running node has lost its whole metadata log.", Reason: "It fetches the log again when it restarts, if the quorum can spare it.",
		when: func(s situation) bool { return s.File.Kind == storage.NoMetadataLog },
	}, {
		Checks: []Check{Installation, KeyStores}, Case: "An update restarts the node.", Reason: "It installs those files, and validates the new ones.",
		intent: func(i Intent) bool { return i.Path == Update },
	}, {
		Checks: []Check{DataFiles, StartupFiles},
		Case:   "A plan finds `lost+found`, or a log directory with another owner or mode.",
		Reason: "The update corrects that before the first stop.",
		when: func(s situation) bool {
			corrected := (s.File.Path == "." && s.File.Kind != storage.ReadOnly) || s.File.Path == machine.LostFound
			return s.i.Path == Update && s.i.Ahead && corrected
		},
	}, {
		Checks: []Check{Java}, Case: "A plan finds no Java.",
		Reason: "The update can install it, and checks again before the stop.",
		when:   func(s situation) bool { return s.i.Path == Update && s.i.Ahead && s.File.Kind == storage.NoJava },
	}, {
		Checks: []Check{KeyStores}, Case: "`ops roll` has begun.", Reason: "It has checked all its nodes first, and each check starts a JVM.",
		intent: func(i Intent) bool { return i.Path == Roll && !i.Ahead },
	}, {
		Checks: []Check{Replicas}, Case: "`ops repair` rebuilds replicas.", Reason: "It first recreates the missing directories, so that no broker halts, and elects intact leaders.",
		when: func(s situation) bool { return s.i.Path == Rebuild && s.File.RenamedTo == "" },
	}, {
		Checks: []Check{Replicas, DataFiles}, Case: "A replica moves away from the damaged broker.",
		Reason: "That replaces the damaged copy, although the broker can halt.",
		when: func(s situation) bool {
			return s.i.Action == ChangeLeaders && !slices.Contains(s.Partition.Replicas, s.Node.ID)
		},
	}, {
		Checks: []Check{Replicas, DataFiles}, Case: "The damaged broker itself is demoted, as for maintenance.",
		Reason: "That keeps clients away from it, although it can halt.",
		when: func(s situation) bool {
			return slices.Contains(s.i.Demoted, s.Node.ID) && (s.losesLeadership() || s.movesBack())
		},
	}, {
		Checks: []Check{Replicas, DataFiles}, Case: "The damaged broker returns leadership to the preferred leader.",
		Reason: "It can halt, but Kafka's automatic leader rebalance has the same risk.",
		when: func(s situation) bool {
			return s.losesLeadership() && slices.Equal(s.Assigned, s.Partition.Replicas)
		},
	}, {
		Checks: []Check{Scanned}, Case: "A leader changes, and the broker is not the new one.", Reason: "Maintenance must be possible for a machine that has lost SSH.",
		when: func(s situation) bool { return s.i.Action == ChangeLeaders && s.Partition.Replicas[0] != s.Node.ID },
	}, {
		Checks: []Check{Scanned}, Case: "`--allow-unscanned` names the machine.", Reason: "The operator accepts that its broker can halt.", Warns: true,
		when: func(s situation) bool { return slices.Contains(s.i.Unscanned, s.Node.Machine) },
	}, {
		Checks: files, Case: "Leadership returns after a restart.", Reason: "The scan preceded that restart, and Kafka would elect the same leaders within five minutes.",
		intent: func(i Intent) bool { return i.Path == ReturnLeaders },
	}, {
		Checks: []Check{Gaps}, Case: "A run has not reached its first stop.", Reason: "The next leaders depend on the order of the restarts.",
		intent: func(i Intent) bool { return i.Ahead },
	}, {
		Checks: []Check{Gaps}, Case: "The replica does not become the leader, compaction may explain its gap, or a broker does not respond.", Warns: true,
		Reason: "No loss is certain, and the change may be that broker's repair.",
		when:   func(s situation) bool { return s.Partition.Topic == "" },
	}, {
		Checks: []Check{ZooKeeper}, Case: "Only leaders change.", Reason: "No broker or controller loads the metadata again.",
		intent: func(i Intent) bool { return i.Action == ChangeLeaders },
	}, {
		Checks: []Check{ZooKeeper}, Case: "The members cannot be compared.", Reason: "An external ensemble may be closed to weir, and a large one exceeds the time limit.", Warns: true,
		when: func(s situation) bool { return s.Unknown },
	}}
}

// Omission is a step that does not ask for a decision, or a fact that no decision considers.
type Omission struct{ Case, Reason string }

// Omissions lists them. A test in .ci/tools/lint fails if any other code stops a node, deletes a replica or changes a leader.
func Omissions() []Omission {
	return []Omission{
		{"Free disk space", "A restart needs little space, and may be what frees it. `ops verify` reports a low disk, and a rebuild checks that its replicas fit."},
		{
			"A log directory that an update removes",
			"Its files are not used again, and may be the reason for the change. The other directories are checked.",
		},
		{"`ops down` and `pulumi destroy`", "The whole cluster stops."},
		{"`ops disk free` without a machine", "The brokers are full or down. Its plan states the outage and the loss."},
		{"A quorum recovery, and any election for an offline partition", "There is no leader to protect. Both compare the replicas' logs."},
		{"A controller that has left the quorum, and a node that has not started", "Nothing relies on it."},
		{
			"The restart or resynchronization of a ZooKeeper member",
			"No Kafka leader changes. The ensemble has its own check of the members' data and Java, " +
				"which skips the files of a member until it is adopted.",
		},
		{"The topic of `ops verify`", "It holds only test records."},
		{"`systemctl`, a boot, and Kafka's own elections", "weir is not running. [The start check](../power-failures.md) protects the records."},
	}
}
