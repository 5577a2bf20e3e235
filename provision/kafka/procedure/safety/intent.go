package safety

import (
	"slices"

	"weir/provision/kafka/cluster"
)

// Action is the kind of a change.
type Action int

// The actions.
const (
	// Restart stops nodes, and starts them with the same data.
	Restart Action = iota
	// Remove stops nodes whose data is not used again.
	Remove
	// Discard restarts one broker without some of its replicas.
	Discard
	// ChangeLeaders elects, reorders or moves replicas.
	ChangeLeaders
)

// Path is the procedure that asks for a decision. The zero value has no additional exemptions.
type Path int

// The paths.
const (
	Roll Path = iota
	Update
	Rebuild
	FreeDisk
	Outage
	Election
	ReturnLeaders
	pathCount
)

// Paths returns all paths.
func Paths() (all []Path) {
	for p := range pathCount {
		all = append(all, p)
	}
	return all
}

// Intent describes a change.
type Intent struct {
	Action Action
	Path   Path
	// Nodes holds the IDs of the nodes that stop. If Ahead is true, they stop in turn later, and each gets its own decision then.
	Nodes []int32
	Ahead bool
	// Partitions lists the replicas to discard. For ChangeLeaders, each has its new assignment, which begins with the new leader.
	Partitions []cluster.Partition
	// Demoted holds the IDs of the brokers that must not lead afterwards, such as those in maintenance.
	Demoted []int32
	// Unscanned lists the machines for which the operator accepts a failed inspection.
	Unscanned []string
}

func (i Intent) stops(id int32) bool { return slices.Contains(i.Nodes, id) }

// Check is a kind of fact.
type Check string

// The checks.
const (
	Replicas     Check = "replicas"
	DataFiles    Check = "data files"
	StartupFiles Check = "startup files"
	Installation Check = "installation"
	Java         Check = "Java"
	KeyStores    Check = "key stores"
	Scanned      Check = "scan"
	Gaps         Check = "gaps"
	Sources      Check = "sources"
	ZooKeeper    Check = "ZooKeeper"
)

// Requirement states when the fact of a check is good.
type Requirement struct {
	Check Check
	Text  string
}

// Requirements describes every check.
func Requirements() []Requirement {
	return []Requirement{
		{Replicas, "No replica has a deleted, moved, renamed, truncated or corrupt file."},
		{DataFiles, "Each broker can write its replicas and read its checkpoints. Otherwise, it can halt when a leader changes."},
		{StartupFiles, "Kafka accepts every directory in a log directory, `meta.properties` and the metadata log."},
		{Installation, "The unit, the program, the configuration and the files that it names are usable."},
		{Java, "The Java on the service's `PATH`, or in its `JAVA_HOME`, is executable and new enough."},
		{KeyStores, "A restarted node can load its key stores, and its peers accept them."},
		{Scanned, "Every inspection of a node has run to its end."},
		{Gaps, "A new leader has all unexpired records of the current one."},
		{Sources, "Before a replica is deleted, its leader is known to be intact."},
		{ZooKeeper, "The members agree, and have the znodes of every topic that the brokers serve."},
	}
}
