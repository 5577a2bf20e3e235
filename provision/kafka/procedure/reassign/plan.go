// Package reassign moves replicas between brokers. It plans a reassignment, sets replication
// throttles, submits the moves in batches, waits for them to complete, and removes the throttles.
//
// It guarantees that the throttles and cordons that it set, and no others, are removed regardless of how a run
// ends. An interrupted run cancels its current batch, and a killed run is resumed by the next one. Reassignments
// started by other tools are cancelled only after confirmation. A plan is a pure function of the cluster's state.
//
// A drain replans until the broker is empty, because topics change while replicas are copied, and older versions of Kafka
// cannot cordon a broker. A saved plan has a digest of each topic's assignment. Kafka's reassignment file has only the
// targets, so it could not show that the cluster has changed since, or where an interrupted run stopped.
//
// This package is not part of weir's public API.
package reassign

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Request describes the requested replica placement.
type Request struct {
	// Topics lists the topics to move. If empty, all topics are moved, including internal ones.
	Topics []string
	// To lists the brokers to spread the replicas over evenly. If empty, replicas stay in place unless Remove
	// forces a move.
	To []int32
	// Remove lists brokers to drain.
	Remove []int32
	// Replicas is the new replication factor. Zero keeps each partition's current one.
	Replicas int
	// Declared lists the brokers that the cluster should have.
	Declared []int32
	// Kafka is the brokers' version. Since 3.7, min.insync.replicas is capped at the replication factor.
	Kafka kafka.Version
	// Disks holds the brokers' replicas and log directories. The free space of a broker that is missing is not checked.
	Disks map[int32]adminapi.Disk
}

// NotReadyError wraps an error that is caused by the cluster's current state rather than by the request, so that the
// same request may succeed later.
type NotReadyError struct{ error }

func (e NotReadyError) Unwrap() error { return e.error }

// Move is a change to one partition's replica assignment.
type Move struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// From and To are the full replica lists before and after the move, with the preferred leader first.
	From []int32 `json:"from"`
	To   []int32 `json:"to"`
	// topicID tells the planned topic from a later one with the same name. It is zero if unknown.
	topicID [16]byte
}

func (m Move) String() string { return fmt.Sprintf("%s-%d", m.Topic, m.ID) }

// Added returns the brokers that get a new replica.
func (m Move) Added() []int32 {
	return slices.DeleteFunc(slices.Clone(m.To), func(id int32) bool { return slices.Contains(m.From, id) })
}

func (m Move) partition() rawrequest.Partition { return rawrequest.Partition{Topic: m.Topic, ID: m.ID} }

// find returns the partition of the move. exists is false if its topic was deleted or recreated.
func (m Move) find(v cluster.View) (p cluster.Partition, exists bool) {
	i := slices.IndexFunc(v.Partitions, func(p cluster.Partition) bool { return p.ID == m.ID && p.Topic == m.Topic })
	if i < 0 || m.topicID != [16]byte{} && m.topicID != v.Partitions[i].TopicID {
		return p, false
	}
	return v.Partitions[i], true
}

const reasonDeleted = "its topic was deleted"

// obsolete returns why the move no longer applies, or "".
func (m Move) obsolete(v cluster.View) string {
	switch p, exists := m.find(v); {
	case !exists && len(v.Of(m.Topic)) > 0:
		return "its topic was recreated"
	case !exists:
		return reasonDeleted
	case !slices.Equal(p.Replicas, m.From) && !slices.Equal(p.Replicas, m.To):
		return "its replicas changed after the plan was made"
	}
	return ""
}

// PendingIn reports whether v shows the partition as it was before or during the move.
func (m Move) PendingIn(v cluster.View) bool {
	p, exists := m.find(v)
	during := slices.Concat(m.From, m.Added())
	return exists && !slices.Equal(p.Replicas, m.To) &&
		(slices.Equal(p.Replicas, m.From) || slices.Equal(slices.Sorted(slices.Values(p.Replicas)), slices.Sorted(slices.Values(during))))
}

// selects reports whether the wish applies to a partition.
func (w Request) selects(p cluster.Partition) bool {
	return len(w.Topics) == 0 && !p.OfReceipt() || slices.Contains(w.Topics, p.Topic)
}

// violatedBy reports whether a partition must change to satisfy the wish.
func (w Request) violatedBy(p cluster.Partition) bool {
	return w.Replicas > 0 && w.Replicas != len(p.Replicas) || slices.ContainsFunc(p.Replicas, func(id int32) bool {
		return slices.Contains(w.Remove, id) || len(w.To) > 0 && !slices.Contains(w.To, id)
	})
}

// Drained reports whether the brokers of Remove hold no replica of the wish's topics.
func (w Request) Drained(v cluster.View) bool {
	return !slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool {
		return w.selects(p) && slices.ContainsFunc(p.Replicas, func(id int32) bool { return slices.Contains(w.Remove, id) })
	})
}

// Plan returns the fewest moves that satisfy the request, sorted by topic and partition. New replicas go to the
// brokers that have the fewest, among those with enough free space.
func Plan(v cluster.View, w Request) ([]Move, error) {
	chosen := v.With(func(p cluster.Partition) bool { return w.selects(p) && !pinned(v, p, w.violatedBy(p)) })
	targets, err := w.check(v, chosen)
	if err != nil {
		return nil, err
	}
	l := &layout{targets: targets, racks: v.Racks, splitDemoted: v.SplitDemoted, of: map[string]*topicLayout{}, replicas: newTally(), leads: newTally()}
	v.MarkNearlyFull(w.Disks)
	l.avoided, l.space = v.Avoided, newSpace(w.Disks)
	for _, p := range chosen {
		l.add(p, w.Replicas)
	}
	for _, p := range l.parts {
		l.place(p)
	}
	if len(w.To) > 0 {
		l.spreadRacks()
		l.spread()
		l.spreadLeads()
	} else {
		l.spreadLost()
	}
	if err := newSpace(w.Disks).check(l.parts); err != nil {
		return nil, err
	}
	return l.moves(), nil
}

// check validates the request and returns the brokers that may hold replicas.
func (w Request) check(v cluster.View, chosen []cluster.Partition) ([]int32, error) {
	targets := w.To
	if len(targets) == 0 {
		targets = slices.Sorted(maps.Keys(v.Brokers))
	}
	targets = slices.DeleteFunc(slices.Sorted(slices.Values(targets)), func(id int32) bool { return slices.Contains(w.Remove, id) })
	targets = slices.Compact(targets)
	lost := slices.DeleteFunc(slices.Clone(w.Declared), func(id int32) bool { _, registered := v.Brokers[id]; return registered })
	for _, id := range targets {
		if slices.Contains(lost, id) {
			return nil, NotReadyError{fmt.Errorf("broker %d is unavailable; check it with `ops status`, or start it with `ops repair`", id)}
		}
		if _, registered := v.Brokers[id]; !registered {
			return nil, fmt.Errorf("broker %d is not registered; registered brokers: %v", id, slices.Sorted(maps.Keys(v.Brokers)))
		}
	}
	for _, id := range w.Remove { // a lost broker may still have replicas assigned to it
		_, registered := v.Brokers[id]
		if !registered && !slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) }) {
			err := fmt.Errorf("broker %d is not registered and has no replicas assigned; registered brokers: %v", id, slices.Sorted(maps.Keys(v.Brokers)))
			if slices.Contains(lost, id) {
				err = NotReadyError{err}
			}
			return nil, err
		}
	}
	for _, name := range w.Topics {
		if len(v.Of(name)) == 0 {
			return nil, v.NoTopic(name)
		}
	}
	if w.Replicas < 0 {
		return nil, fmt.Errorf("invalid replication factor %d: must be at least 1", w.Replicas)
	}
	excluded := slices.DeleteFunc(slices.Clone(targets), func(id int32) bool { return !v.Excluded(id) })
	targets = slices.DeleteFunc(targets, v.Excluded)
	for _, p := range chosen {
		if need := cmp.Or(w.Replicas, len(p.Replicas)); need > len(targets) {
			if need <= len(targets)+len(excluded) {
				return nil, NotReadyError{fmt.Errorf("partition %s needs %s, but %w", p, phrase.Count(need, "broker"), v.ExclusionError(excluded[0]))}
			}
			err := fmt.Errorf("not enough brokers for partition %s: need %d, have %d %v", p, need, len(targets), targets)
			remedy := ""
			if len(targets) > 0 {
				remedy = fmt.Sprintf("; to keep fewer replicas, pass --replication-factor %d", len(targets))
			}
			if len(lost) > 0 {
				return nil, NotReadyError{fmt.Errorf("%w; unavailable brokers: %v; start them first%s", err, lost, remedy)}
			}
			return nil, fmt.Errorf("%w%s", err, remedy)
		}
		if w.Replicas > 0 && w.Replicas < w.Kafka.InSync(p.MinISR, w.Replicas) {
			return nil, hint.Wrap(fmt.Errorf("partition %s has min.insync.replicas=%d, so it would reject writes with replication factor %d", p, p.MinISR, w.Replicas),
				"first run `ops topic alter %s --config min.insync.replicas=%d`", p.Topic, w.Replicas)
		}
		if p.Offline() {
			return nil, NotReadyError{fmt.Errorf("cannot reassign partition %s: it has no leader to copy from; bring its brokers back online first", p)}
		}
	}
	return targets, nil
}
