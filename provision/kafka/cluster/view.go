package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/fleet/health"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/phrase"
	"weir/provision/problem"
)

// View is a snapshot of a cluster's metadata. All health and safety checks operate on it.
type View struct {
	// ClusterID is the Kafka cluster ID. It is empty before Kafka 0.10.1.
	ClusterID string `json:"clusterId,omitempty"`
	// Controller is the node ID of the active controller, or -1 if there is none. In KRaft mode it is an
	// arbitrary broker unless Quorum is set.
	Controller int32 `json:"controller"`
	// Quorum describes the KRaft controller quorum, if there is one and it was queried.
	Quorum *adminapi.Quorum `json:"quorum,omitempty"`
	// Brokers holds the host:port addresses of the registered brokers, by ID.
	Brokers map[int32]string `json:"brokers"`
	// Racks holds the rack of each broker that has one, by ID.
	Racks map[int32]string `json:"racks,omitempty"`
	// Cordons has the cordon of each broker, after [Admin.ReadCordons].
	Cordons map[int32]adminapi.Cordon `json:"-"`
	// NearlyFull holds the brokers that have a log directory without room for replicas, after [View.MarkNearlyFull].
	NearlyFull map[int32]bool `json:"-"`
	// Demotions lists the demoted brokers. It is also empty if they are unknown; see [View.Knows].
	Demotions []Demotion `json:"-"`
	// Topics describes the topics of a metadata response, by name. It is nil in a view from ZooKeeper.
	Topics map[string]Topic `json:"-"`
	// Partitions lists the partitions of all topics, including internal ones, sorted by topic and ID.
	Partitions []Partition `json:"partitions"`
	// Partial is true if topics may be missing, because Kafka omits those that the principal may not describe.
	Partial bool `json:"-"`

	// unknown holds the parts that were not read, or that the principal may not read.
	unknown Part
}

// Topic is the metadata of a topic, without its partitions.
type Topic struct {
	// Internal is true for Kafka's own topics.
	Internal bool
	// Err is set if the broker could not describe the topic.
	Err error
	// ThrottledFollowers is the topic's [adminapi.FollowerReplicas]. It belongs to [TopicSettings].
	ThrottledFollowers string
}

// Err returns the error of the first topic that the broker could not describe.
func (v View) Err() error {
	for _, name := range slices.Sorted(maps.Keys(v.Topics)) {
		if err := v.Topics[name].Err; err != nil {
			return fmt.Errorf("topic %s: %w", name, err)
		}
	}
	return nil
}

// TopicNames returns the sorted names of the topics that have partitions.
func (v View) TopicNames() (names []string) {
	for _, p := range v.Partitions {
		names = append(names, p.Topic)
	}
	return slices.Compact(names)
}

// ByTopic returns the partitions of each topic, in order.
func (v View) ByTopic() map[string][]Partition {
	all := map[string][]Partition{}
	for _, p := range v.Partitions {
		all[p.Topic] = append(all[p.Topic], p)
	}
	return all
}

// Registered reports whether a broker is registered, and in KRaft mode, unfenced.
func (v View) Registered(id int32) bool { _, is := v.Brokers[id]; return is }

// With returns the partitions that satisfy condition, in order, as in v.With(Partition.UnderReplicated).
func (v View) With(condition func(Partition) bool) []Partition {
	var out []Partition
	for _, p := range v.Partitions {
		if condition(p) {
			out = append(out, p)
		}
	}
	return out
}

// Of returns the partitions of one topic, in order.
func (v View) Of(topic string) []Partition {
	return v.With(func(p Partition) bool { return p.Topic == topic })
}

// CheckBrokers compares the registered brokers with want, which maps broker IDs to machine names.
func (v View) CheckBrokers(want map[int32]string) health.Findings {
	var f health.Findings
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if _, ok := v.Brokers[id]; !ok {
			f.Add(fmt.Sprintf("broker %d on %s", id, want[id]), "registered in the cluster", "missing")
		}
	}
	for _, id := range slices.Sorted(maps.Keys(v.Brokers)) {
		if _, ok := want[id]; !ok {
			f.Add(fmt.Sprintf("broker %d at %s", id, v.Brokers[id]), "only declared brokers", "registered, but not in the stack file")
		}
	}
	if _, ok := v.Brokers[v.Controller]; !ok && !v.Votes(v.Controller) {
		f.Add("controller", "a registered broker", "broker %d", v.Controller)
	}
	return f
}

// CheckPartitions reports partitions that are offline, below min.insync.replicas or under-replicated. Each
// partition is reported once, with its most severe condition.
func (v View) CheckPartitions() health.Findings {
	var f health.Findings
	for _, p := range v.Partitions {
		switch {
		case p.NeedsElection():
			f.Add("partition "+p.String(), "a leader", "offline until an unclean election; replicas %s", IDs(p.Replicas))
		case p.Offline():
			f.Add("partition "+p.String(), "a leader", "offline until one of brokers %s is back with its data; replicas %s", IDs(p.Electable()), IDs(p.Replicas))
		case p.UnderMinISR():
			f.Add("partition "+p.String(), fmt.Sprintf("at least %d in-sync replicas", p.MinISR), "ISR %s, replicas %s", IDs(p.ISR), IDs(p.Replicas))
		case p.UnderReplicated():
			f.Add("partition "+p.String(), "all replicas in sync", "ISR %s, replicas %s", IDs(p.ISR), IDs(p.Replicas))
		}
	}
	return f
}

// CheckReplicas reports how many of a broker's replicas are out of sync.
func (v View) CheckReplicas(broker int32, subject string) health.Findings {
	all, behind := 0, []string(nil)
	for _, p := range v.Partitions {
		if slices.Contains(p.Replicas, broker) {
			all++
			if !slices.Contains(p.ISR, broker) {
				behind = append(behind, p.String())
			}
		}
	}
	var f health.Findings
	if len(behind) > 0 {
		f.Add(subject, "in the ISR of all its partitions", "not in the ISR for %d of %s, such as %s", len(behind), phrase.Count(int64(all), "partition"), behind[0])
	}
	return f
}

// CanStop checks whether a broker can be stopped without causing acks=all writes to be rejected, like Strimzi's
// canRoll. block lists the reasons against stopping it. A partition that needs all of its replicas in sync
// produces only a warning, because it would otherwise block forever.
func (v View) CanStop(broker int32) (warn, block health.Findings) {
	if !v.Knows(TopicSettings) {
		block.Add("topics", "a known "+kafka.MinISRKey, "not read")
	}
	for _, p := range v.Partitions {
		if !slices.Contains(p.Replicas, broker) {
			continue
		}
		subject := "partition " + p.String()
		switch {
		case len(p.Replicas) > 1 && slices.Equal(p.ISR, []int32{broker}):
			block.Add(subject, fmt.Sprintf("an ISR larger than %d before broker %d stops", max(1, p.MinISR), broker), "ISR %s", IDs(p.ISR))
		case p.Expendable():
		case len(p.Replicas) <= p.MinISR || len(p.Replicas) == 1:
			warn.Add(subject, "", "has %s and requires %d in sync, so it will reject writes while broker %d is down", phrase.Count(len(p.Replicas), "replica"), p.MinISR, broker)
		case p.UnderMinISR():
			block.Add(subject, fmt.Sprintf("at least %d in-sync replicas", p.MinISR), "ISR %s", IDs(p.ISR))
		case slices.Contains(p.ISR, broker) && (len(p.ISR) == p.MinISR || len(p.ISR) == 1):
			block.Add(subject, fmt.Sprintf("an ISR larger than %d before broker %d stops", max(1, p.MinISR), broker), "ISR %s", IDs(p.ISR))
		}
	}
	return warn, block
}

// NoTopic returns the error for a topic that does not exist. It suggests an existing topic
// with a similar name.
func (v View) NoTopic(name string) error {
	if v.Partial {
		return fmt.Errorf("topic %s: %w, or the permission Describe on it is missing; list the visible topics with `ops topic list`", name, kafka.ErrNoTopic)
	}
	if near := problem.Nearest(name, v.TopicNames()); near != "" {
		return fmt.Errorf("topic %s: %w; did you mean %s?", name, kafka.ErrNoTopic, near)
	}
	return fmt.Errorf("topic %s: %w; list the existing topics with `ops topic list`", name, kafka.ErrNoTopic)
}

// Select returns the partitions with the given IDs, which are keyed by topic.
func (v View) Select(ids map[string][]int32) []Partition {
	return v.With(func(p Partition) bool { return slices.Contains(ids[p.Topic], p.ID) })
}

// IDsByTopic is the inverse of [View.Select].
func IDsByTopic(partitions []Partition) map[string][]int32 {
	ids := map[string][]int32{}
	for _, p := range partitions {
		ids[p.Topic] = append(ids[p.Topic], p.ID)
	}
	return ids
}

// Unpreferred returns the partitions whose preferred replica is in sync but is not the leader. These are the
// ones that a preferred leader election would move. It omits those that a demoted broker would take over.
func (v View) Unpreferred() map[string][]int32 {
	out := map[string][]int32{}
	for _, p := range v.Partitions {
		if p.Displaced() && (p.Offline() || !v.Demoted(p.Replicas[0])) {
			out[p.Topic] = append(out[p.Topic], p.ID)
		}
	}
	return out
}

// Sort sorts the partitions by topic and ID.
func (v *View) Sort() {
	slices.SortFunc(v.Partitions, func(a, b Partition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
}

// IDs formats broker IDs in ascending order, such as "[1 2 3]".
func IDs(list []int32) string {
	list = slices.Clone(list)
	slices.Sort(list)
	return fmt.Sprint(list)
}

// SetRack records a broker's rack. It ignores an empty rack.
func (v *View) SetRack(id int32, rack string) {
	if rack == "" {
		return
	}
	if v.Racks == nil {
		v.Racks = map[int32]string{}
	}
	v.Racks[id] = rack
}

// Follows reports whether node id is a voter that has nearly all of the metadata.
func (v View) Follows(id int32) bool {
	return v.Quorum != nil && slices.ContainsFunc(v.Quorum.Voters, func(r adminapi.QuorumReplica) bool { return r.ID == id && CaughtUp(r) })
}

// Electable returns the replicas that the controller may elect as leader without an unclean election. The other
// replicas are truncated to the new leader's log, so a broker that lost its data must not be the only electable
// one.
//
// The result is the ISR plus the eligible leader replicas. If both are empty, it is the last known leader, and
// if there is none, all replicas.
func (p Partition) Electable() []int32 {
	synced := slices.Clone(p.ISR)
	for _, id := range p.ELR {
		if !slices.Contains(synced, id) {
			synced = append(synced, id)
		}
	}
	switch {
	case len(synced) > 0:
		return synced
	case len(p.LastKnownELR) > 0:
		return p.LastKnownELR
	}
	return p.Replicas
}

// ReceiptPrefix is the name prefix of the temporary canary topics that weir creates during a change. Topics
// left behind by a killed run must not block the next run.
const ReceiptPrefix = "__weir-receipt-"

// OfReceipt reports whether the partition belongs to one of weir's temporary canary topics.
func (p Partition) OfReceipt() bool { return strings.HasPrefix(p.Topic, ReceiptPrefix) }

// Expendable reports whether the partition is a single-replica canary partition, whose records can be lost
// without harm.
func (p Partition) Expendable() bool { return p.OfReceipt() && len(p.Replicas) == 1 }

// Partition describes one partition and its replicas.
type Partition struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// TopicID changes when the topic is recreated. It is zero before Kafka 2.8.
	TopicID [16]byte `json:"-"`
	// Leader is the broker ID of the leader, or -1 if there is none.
	Leader int32 `json:"leader"`
	// Replicas lists the assigned brokers, starting with the preferred leader.
	Replicas []int32 `json:"replicas"`
	// ISR lists the in-sync replicas.
	ISR []int32 `json:"isr"`
	// OfflineReplicas lists the replicas whose broker or log directory is offline.
	OfflineReplicas []int32 `json:"-"`
	// ELR lists the eligible leader replicas, and LastKnownELR lists the last known leaders. They are set only
	// in KRaft mode, for a partition with fewer than MinISR in-sync replicas; see [Partition.Electable].
	ELR          []int32 `json:"elr,omitempty"`
	LastKnownELR []int32 `json:"lastKnownElr,omitempty"`
	// StaleELR is true if Kafka's ELR also has a broker that is no longer a replica, which ELR omits. A reassignment leaves
	// one behind if it ends with fewer in-sync replicas than the configured min.insync.replicas.
	StaleELR bool `json:"-"`
	// MinISR is the number of in-sync replicas that an acks=all write requires; see [kafka.Version.InSync]. If it is
	// unknown, it has its lower bound, 1.
	MinISR int `json:"minIsr"`
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.ID) }

// Tally returns the lowest number of replicas of any of the partitions, and how many of them are under-replicated and offline.
func Tally(partitions []Partition) (replicationFactor, underReplicated, offline int) {
	for i, p := range partitions {
		if i == 0 || len(p.Replicas) < replicationFactor {
			replicationFactor = len(p.Replicas)
		}
		if p.UnderReplicated() {
			underReplicated++
		}
		if p.Offline() {
			offline++
		}
	}
	return replicationFactor, underReplicated, offline
}

// MaxReplicas returns the highest number of replicas of any of the partitions, or 0 if all have the same number.
func MaxReplicas(partitions []Partition) (highest int) {
	lowest, _, _ := Tally(partitions)
	for _, p := range partitions {
		if len(p.Replicas) > lowest {
			highest = max(highest, len(p.Replicas))
		}
	}
	return highest
}

// ReplicaRange formats the results of [Tally] and [MaxReplicas], such as "3" or "1-2".
func ReplicaRange(lowest, highest int) string {
	if highest > lowest {
		return fmt.Sprintf("%d-%d", lowest, highest)
	}
	return fmt.Sprint(lowest)
}

// Key identifies the partition.
func (p Partition) Key() rawrequest.Partition { return rawrequest.Partition{Topic: p.Topic, ID: p.ID} }

// Missing returns the replicas that are not in sync, in the order of Replicas.
func (p Partition) Missing() []int32 {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.ISR, id) })
}

// Displaced reports whether the preferred replica is in sync but is not the leader.
func (p Partition) Displaced() bool {
	return !p.Preferred() && len(p.Replicas) > 0 && slices.Contains(p.ISR, p.Replicas[0])
}

// Offline reports whether the partition has no leader, and so cannot be read or written.
func (p Partition) Offline() bool { return p.Leader < 0 }

// UnderReplicated reports whether any replica is out of sync.
func (p Partition) UnderReplicated() bool { return len(p.ISR) < len(p.Replicas) }

// UnderMinISR reports whether the ISR is too small to accept acks=all writes.
func (p Partition) UnderMinISR() bool { return len(p.ISR) < p.MinISR }

// Preferred reports whether the partition is led by its preferred replica.
func (p Partition) Preferred() bool {
	return len(p.Replicas) > 0 && p.Leader == p.Replicas[0]
}

// LastKnownLeader returns the replica that the controller elects ahead of all others as soon as its broker is
// running, even in an unclean election. known is false if there is none.
func (p Partition) LastKnownLeader() (id int32, known bool) {
	if !p.Offline() || len(p.ISR)+len(p.ELR) > 0 || p.StaleELR || len(p.LastKnownELR) != 1 {
		return -1, false
	}
	return p.LastKnownELR[0], true
}

// NoAutomaticElection explains [Partition.NeedsElection].
const NoAutomaticElection = "Kafka will not elect a leader automatically, because it still lists a former replica as eligible"

// NeedsElection reports whether the last known leader is back, but only an unclean election can make it the leader. The
// controller elects only replicas, and falls back to the last known leader only if its ELR is empty (PartitionChangeBuilder).
func (p Partition) NeedsElection() bool {
	return p.Offline() && p.StaleELR && len(p.ISR)+len(p.ELR) == 0 &&
		!slices.ContainsFunc(p.Electable(), func(id int32) bool { return slices.Contains(p.OfflineReplicas, id) })
}

// ElectionHint returns the next step for partitions that need an election. option is the --stack flag, or empty.
func ElectionHint(partitions []Partition, option string) string {
	return fmt.Sprintf("preview an unclean leader election with `ops topic elect --unclean %s%s --dry-run`", strings.Join(View{Partitions: partitions}.TopicNames(), " "), option)
}

// Fullest returns the broker whose replica is the most recent by [Copy.Compare], or -1 if copies has no replica. Ties
// go to the replica that starts earliest, and then to the first in the assignment.
func (p Partition) Fullest(copies map[int32]Copy) int32 {
	best := int32(-1)
	for _, id := range p.Replicas {
		if c, known := copies[id]; known && (best < 0 || cmp.Or(c.Compare(copies[best]), cmp.Compare(copies[best].First, c.First)) > 0) {
			best = id
		}
	}
	return best
}

// IncompleteLeaderError is returned when the controller is about to elect a leader that lacks records held by
// another replica. The other replicas would be truncated to match it.
type IncompleteLeaderError struct {
	Partition Partition
	// Elected is the last known leader, and Fullest is the broker with the most recent log.
	Elected, Fullest int32
	Copies           map[int32]Copy
	// Stop is the command that stops the Elected broker. Option is the --stack flag for suggested commands.
	Stop, Option string
}

func (e *IncompleteLeaderError) Error() string {
	return fmt.Sprintf("partition %s: Kafka will elect its last leader, broker %d, which has %s, although broker %d has %s; stop broker %[2]d now to keep "+
		"those records (%[6]s), then preview the election of the other replica with `ops topic elect --unclean %[7]s%[8]s --dry-run`",
		e.Partition, e.Elected, phrase.Count(e.Copies[e.Elected].Records(), "record"), e.Fullest, phrase.Count(e.Copies[e.Fullest].Records(), "record"), e.Stop, e.Partition.Topic, e.Option)
}

// CheckLastLeader returns an [IncompleteLeaderError] if the partition's last known leader is running but lacks
// records that another replica has. brokers maps machine names to broker IDs, and option is the --stack flag
// for the suggested commands.
func (p Partition) CheckLastLeader(copies map[int32]Copy, brokers map[string]int32, option string) error {
	last, known := p.LastKnownLeader()
	fullest := p.Fullest(copies)
	if _, runs := copies[last]; !known || !runs || copies[last].Compare(copies[fullest]) >= 0 {
		return nil
	}
	stop := "systemctl stop " + kafka.Unit
	for _, machine := range slices.Sorted(maps.Keys(brokers)) {
		if brokers[machine] == last {
			stop = "`ops exec" + option + " --machine " + machine + " --root -- " + stop + "`"
		}
	}
	return &IncompleteLeaderError{Partition: p, Elected: last, Fullest: fullest, Copies: copies, Stop: stop, Option: option}
}
