package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/broker"
	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/problem"
)

// View has the cluster's metadata of one moment. Every judgement is made on this plain value.
type View struct {
	// ClusterID is Kafka's own; empty before 0.10.1.
	ClusterID string `json:"clusterId,omitempty"`
	// Controller is the active controller's broker id, -1 where there is none. Where
	// Quorum is not known and brokers keep the metadata, it is just some broker.
	Controller int32 `json:"controller"`
	// Quorum are the controllers, where they keep the metadata and were asked.
	Quorum *broker.Quorum `json:"quorum,omitempty"`
	// Brokers are the registered brokers' addresses, host:port, by id.
	Brokers map[int32]string `json:"brokers"`
	// Racks has the racks of the brokers that have one, by id.
	Racks map[int32]string `json:"racks,omitempty"`
	// Cordons has the cordon of each broker, after [Admin.ReadCordons].
	Cordons map[int32]broker.Cordon `json:"-"`
	// Partitions has the partitions of all topics, internal ones included, by topic and id.
	Partitions []Partition `json:"partitions"`
}

// With returns the partitions for which the condition holds, in order:
// v.With(Partition.UnderReplicated).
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

// CheckBrokers compares the registered brokers with those that should be,
// id to machine name.
func (v View) CheckBrokers(want map[int32]string) health.Findings {
	var f health.Findings
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if _, ok := v.Brokers[id]; !ok {
			f.Add(fmt.Sprintf("broker %d on %s", id, want[id]), "registered in the cluster", "missing")
		}
	}
	for _, id := range slices.Sorted(maps.Keys(v.Brokers)) {
		if _, ok := want[id]; !ok {
			f.Add(fmt.Sprintf("broker %d at %s", id, v.Brokers[id]), "only declared brokers", "registered, not declared")
		}
	}
	if _, ok := v.Brokers[v.Controller]; !ok && !v.Votes(v.Controller) {
		f.Add("controller", "a registered broker", "broker %d", v.Controller)
	}
	return f
}

// CheckPartitions finds partitions that are offline, under their minimum of
// in-sync replicas or under-replicated: each is named once, by the worst.
func (v View) CheckPartitions() health.Findings {
	var f health.Findings
	for _, p := range v.Partitions {
		switch {
		case p.Offline():
			f.Add("partition "+p.String(), "a leader", "none until one of %s serves with its data; replicas %s", IDs(p.Electable()), IDs(p.Replicas))
		case p.UnderMinISR():
			f.Add("partition "+p.String(), fmt.Sprintf("at least %d in sync", p.MinISR), "in sync %s of %s", IDs(p.ISR), IDs(p.Replicas))
		case p.UnderReplicated():
			f.Add("partition "+p.String(), "all replicas in sync", "in sync %s of %s", IDs(p.ISR), IDs(p.Replicas))
		}
	}
	return f
}

// CheckReplicas finds in how many of its partitions a broker is not in sync.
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
		f.Add(subject, "in sync in all", "behind in %d of %s, such as %s", len(behind), kafka.Count(int64(all), "partition"), behind[0])
	}
	return f
}

// CanStop says whether broker may be stopped without refusing an acknowledged
// write (Strimzi's canRoll): block is what speaks against it. A partition that
// has no more replicas than it needs in sync cannot be spared: it is warned of
// and does not block, else it would for ever.
func (v View) CanStop(broker int32) (warn, block health.Findings) {
	for _, p := range v.Partitions {
		if !slices.Contains(p.Replicas, broker) {
			continue
		}
		subject := "partition " + p.String()
		switch {
		case len(p.Replicas) > 1 && slices.Equal(p.ISR, []int32{broker}):
			block.Add(subject, fmt.Sprintf("more than %d in sync before broker %d stops", max(1, p.MinISR), broker), "in sync %s", IDs(p.ISR))
		case p.Expendable():
		case len(p.Replicas) <= p.MinISR || len(p.Replicas) == 1:
			warn.Add(subject, "", "has %s and needs %d in sync: it refuses writes while broker %d is away", kafka.Count(int64(len(p.Replicas)), "replica"), p.MinISR, broker)
		case p.UnderMinISR():
			block.Add(subject, fmt.Sprintf("at least %d in sync", p.MinISR), "in sync %s", IDs(p.ISR))
		case slices.Contains(p.ISR, broker) && (len(p.ISR) == p.MinISR || len(p.ISR) == 1):
			block.Add(subject, fmt.Sprintf("more than %d in sync before broker %d stops", max(1, p.MinISR), broker), "in sync %s", IDs(p.ISR))
		}
	}
	return warn, block
}

// NoTopic returns the error for a topic that does not exist. It suggests an existing topic
// with a similar name.
func (v View) NoTopic(name string) error {
	var names []string
	for _, p := range v.Partitions {
		names = append(names, p.Topic)
	}
	if near := problem.Nearest(name, slices.Compact(names)); near != "" {
		return fmt.Errorf("topic %s: %w; did you mean %s?", name, kafka.ErrNoTopic, near)
	}
	return fmt.Errorf("topic %s: %w; ops topic list shows which there are", name, kafka.ErrNoTopic)
}

// Unpreferred returns the partitions that another broker than the preferred
// one leads although that one is in sync: what an election would move.
func (v View) Unpreferred() map[string][]int32 {
	out := map[string][]int32{}
	for _, p := range v.Partitions {
		if !p.Preferred() && len(p.Replicas) > 0 && slices.Contains(p.ISR, p.Replicas[0]) {
			out[p.Topic] = append(out[p.Topic], p.ID)
		}
	}
	return out
}

// Sort orders the partitions by topic and id.
func (v *View) Sort() {
	slices.SortFunc(v.Partitions, func(a, b Partition) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
}

// IDs formats broker ids, sorted: "[1 2 3]".
func IDs(list []int32) string {
	list = slices.Clone(list)
	slices.Sort(list)
	return fmt.Sprint(list)
}

// SetRack notes a broker's rack, where it has one.
func (v *View) SetRack(id int32, rack string) {
	if rack == "" {
		return
	}
	if v.Racks == nil {
		v.Racks = map[int32]string{}
	}
	v.Racks[id] = rack
}

// Follows says that a controller votes and has nearly all of the metadata.
func (v View) Follows(id int32) bool {
	for _, r := range v.Quorum.Voters {
		if r.ID == id {
			return CaughtUp(r)
		}
	}
	return false
}

// Electable returns the replicas from which the controller chooses a leader by itself. The other
// replicas are then cut to what the leader has: one that comes back without its data must not be
// the only one among them.
//
// They are the replicas in sync and the eligible leader replicas; where there are none, the last
// known leader; and any replica where the cluster names nobody.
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

// ReceiptPrefix begins the names of topics that weir makes for the time of a change. What a killed
// run left of them must not stand in the way of the next.
const ReceiptPrefix = "__weir-receipt-"

// OfReceipt reports whether the partition is of such a topic.
func (p Partition) OfReceipt() bool { return strings.HasPrefix(p.Topic, ReceiptPrefix) }

// Expendable reports whether the partition's only replica holds records that are no longer needed.
func (p Partition) Expendable() bool { return p.OfReceipt() && len(p.Replicas) == 1 }

// Partition is one partition and who keeps it.
type Partition struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// TopicID changes when the topic is recreated. It is zero before Kafka 2.8.
	TopicID [16]byte `json:"-"`
	// Leader is -1 where there is none.
	Leader int32 `json:"leader"`
	// Replicas has all assigned brokers, the preferred leader first.
	Replicas []int32 `json:"replicas"`
	// ISR are the replicas in sync.
	ISR []int32 `json:"isr"`
	// ELR are the eligible leader replicas, and LastKnownELR who led last, of a partition with
	// fewer than MinISR in sync: see [Partition.Electable]. Only KRaft has them.
	ELR          []int32 `json:"elr,omitempty"`
	LastKnownELR []int32 `json:"lastKnownElr,omitempty"`
	// MinISR is the number of replicas that must be in sync for an acks=all write: see [kafka.Version.InSync].
	MinISR int `json:"minIsr"`
}

func (p Partition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.ID) }

// Offline says that the partition has no leader: it can neither be read nor written.
func (p Partition) Offline() bool { return p.Leader < 0 }

// UnderReplicated says that a replica is missing or lags.
func (p Partition) UnderReplicated() bool { return len(p.ISR) < len(p.Replicas) }

// UnderMinISR says that an acks=all write is refused.
func (p Partition) UnderMinISR() bool { return len(p.ISR) < p.MinISR }

// Preferred says that the leader is the one that the assignment meant.
func (p Partition) Preferred() bool {
	return len(p.Replicas) > 0 && p.Leader == p.Replicas[0]
}

// LastKnownLeader returns the replica that the controller elects before any other one as soon
// as its broker runs, even in an unclean election; known is false where there is none.
func (p Partition) LastKnownLeader() (id int32, known bool) {
	if !p.Offline() || len(p.ISR)+len(p.ELR) > 0 || len(p.LastKnownELR) != 1 {
		return -1, false
	}
	return p.LastKnownELR[0], true
}

// Fullest returns the broker whose copy of the partition has the highest end offset, the first
// of the replicas among equals; -1 where there is no copy.
func (p Partition) Fullest(copies map[int32]Copy) int32 {
	best := int32(-1)
	for _, id := range p.Replicas {
		if c, known := copies[id]; known && (best < 0 || c.End > copies[best].End) {
			best = id
		}
	}
	return best
}

// IncompleteLeaderError says that the controller will elect a broker that lacks records which
// another broker has. The other copies are then cut to what that one has.
type IncompleteLeaderError struct {
	Partition Partition
	// Elected is the last known leader, and Fullest has the most records.
	Elected, Fullest int32
	Copies           map[int32]Copy
	// Stop is the command that stops the broker of Elected, and Option names the stack.
	Stop, Option string
}

func (e *IncompleteLeaderError) Error() string {
	return fmt.Sprintf("partition %s: Kafka will elect broker %d, its last leader, which has %s, although broker %d has %s\n"+
		"hint: stop broker %[2]d now to keep those records (%[6]s), then review the election of the other replica: bin/ops topic elect --unclean %[7]s%[8]s --dry-run",
		e.Partition, e.Elected, kafka.Count(e.Copies[e.Elected].Records(), "record"), e.Fullest, kafka.Count(e.Copies[e.Fullest].Records(), "record"), e.Stop, e.Partition.Topic, e.Option)
}

// CheckLastLeader returns an [IncompleteLeaderError] where the last known leader of the partition
// runs, and lacks records that another replica has. brokers are the ids by machine, and option is
// what the advised commands need to name the stack.
func (p Partition) CheckLastLeader(copies map[int32]Copy, brokers map[string]int32, option string) error {
	last, known := p.LastKnownLeader()
	fullest := p.Fullest(copies)
	if _, runs := copies[last]; !known || !runs || copies[last].End >= copies[fullest].End {
		return nil
	}
	stop := "systemctl stop " + kafka.Unit
	for _, machine := range slices.Sorted(maps.Keys(brokers)) {
		if brokers[machine] == last {
			stop = "bin/ops exec" + option + " --machine " + machine + " --root -- " + stop
		}
	}
	return &IncompleteLeaderError{Partition: p, Elected: last, Fullest: fullest, Copies: copies, Stop: stop, Option: option}
}
