package model

import (
	"maps"
	"slices"
	"time"

	"weir/provision/kafka/client/adminapi"
)

// cluster is the committed content of the metadata log, and the state of the active controller.
type cluster struct {
	// id is "" until the first voter has started.
	id     string
	levels map[string]int16
	voters []voter
	// committed is the end offset of the metadata log.
	committed int64

	// leader is the incarnation of the quorum's leader, or 0 since leaderless.
	leader     int
	epoch      int32
	leaderless time.Time
	// fetched holds the time at which each replica last fetched from this leader.
	fetched map[replicaKey]time.Time

	brokers     map[int32]*registration
	controllers map[int32]*registration
	partitions  []*partition
	// configs holds the dynamic configs by resource: a broker ID, or "" for all brokers.
	configs map[configKey]string
	acls    []string

	migration migrationState
	// migrating lists the brokers in ZooKeeper mode that have registered for the migration.
	migrating []int32
}

type configKey struct{ resource, name string }

// replicaKey identifies a replica of the metadata log (KIP-853).
type replicaKey struct {
	id        int32
	directory adminapi.DirectoryID
}

// voter is a member of the voter set.
type voter struct {
	replicaKey
	endpoints []listener
}

// registration is the controller's record of a broker or a controller.
type registration struct {
	incarnation int
	version     string
	rack        string
	endpoints   []listener
	fenced      bool
	heartbeat   time.Time
	// unfenced is when the broker was last unfenced.
	unfenced time.Time
}

// logDir is a formatted log directory.
type logDir struct {
	cluster   string
	node      int32
	directory adminapi.DirectoryID
	// fromZooKeeper is true if meta.properties has version 0, as a broker in ZooKeeper mode writes it.
	fromZooKeeper bool
	// deleted is true if only the running node's open files are left. logDeleted is the same for only the metadata log.
	deleted, logDeleted bool
	// initialVoters and levels are the bootstrap metadata.
	initialVoters []voter
	levels        map[string]int16
	// metadataEnd is the end offset of the metadata log.
	metadataEnd int64
	// image is the content of the metadata log when the node last followed a leader. It is immutable.
	image *cluster
	// checkpoint is the file of an unfinished quorum recovery. restored is true if the recovery copied the log here.
	checkpoint string
	restored   bool
	// ownVote is true if the node voted for itself in the last election, and lost.
	ownVote bool
	// unused is true from the formatting until a node has started and created its metadata log.
	unused bool
	// used is the time of the last high watermark checkpoint. cleanShutdown is the incarnation that shut down cleanly.
	used          time.Time
	cleanShutdown int
	// logs holds the number of records of each partition.
	logs map[string]int64
	// committed holds the checkpointed high watermarks, if the logs have been damaged since. It is immutable.
	committed map[string]int64
	// starts holds the log start offsets that are not 0. It is replaced, never modified.
	starts map[string]int64
}

func newCluster() cluster {
	return cluster{
		fetched: map[replicaKey]time.Time{}, brokers: map[int32]*registration{}, controllers: map[int32]*registration{}, configs: map[configKey]string{},
	}
}

func (c cluster) clone() cluster {
	c.levels, c.voters, c.fetched, c.configs = maps.Clone(c.levels), slices.Clone(c.voters), maps.Clone(c.fetched), maps.Clone(c.configs)
	c.brokers, c.controllers, c.acls = cloneMap(c.brokers), cloneMap(c.controllers), slices.Clone(c.acls)
	c.partitions = cloneAll(c.partitions, (*partition).clone)
	return c
}

// bootstrap starts the metadata log from a formatted directory.
func (c *cluster) bootstrap(d *logDir, first *config) {
	c.id, c.levels, c.voters = d.cluster, maps.Clone(d.levels), slices.Clone(d.initialVoters)
	if c.tracksEligible() {
		c.configs[configKey{"", minISRKey}] = first.settings[minISRKey]
	}
}

// voter returns the voter with the given key, or nil.
func (c *cluster) voter(key replicaKey) *voter {
	if i := slices.IndexFunc(c.voters, func(v voter) bool { return v.replicaKey == key }); i >= 0 {
		return &c.voters[i]
	}
	return nil
}

func (c *cluster) majority() int { return len(c.voters)/2 + 1 }

// supportedBy reports whether a Kafka version can run with the finalized feature levels.
func (c *cluster) supportedBy(version string) bool {
	for name, level := range c.levels {
		if !supportedLevels(version)[name].Has(level) {
			return false
		}
	}
	return true
}

// commit records a change to the metadata log.
func (s *state) commit(format string, args ...any) {
	s.appendRecord()
	s.replicateMetadata()
	s.note(format, args...)
}

// appendRecord extends the metadata log, unless the change was made in ZooKeeper while there is no quorum.
func (s *state) appendRecord() {
	if s.changed = s.now; s.kraftControls() || s.cluster.leader != 0 {
		s.cluster.committed++
	}
}
