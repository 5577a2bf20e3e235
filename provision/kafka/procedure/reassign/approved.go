package reassign

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/message/phrase"
)

// Basis identifies the assignment from which a plan was made.
type Basis struct {
	ClusterID string `json:"clusterId"`
	// Topics has a digest of each topic's ID and replica assignment, by name.
	Topics map[string]string `json:"topics"`
}

// BasisOf returns the basis of the plans that are made from a view.
func BasisOf(v cluster.View) *Basis { return basisOf(v, nil) }

// basisOf returns the basis of a view, as it was before any of the moves had begun.
func basisOf(v cluster.View, moves map[rawrequest.Partition]Move) *Basis {
	texts := map[string][]byte{}
	for _, p := range v.Partitions {
		if m, moved := moves[p.Key()]; moved && m.passes(p.Replicas) {
			p.Replicas = m.From
		}
		if texts[p.Topic] == nil {
			texts[p.Topic] = slices.Clone(p.TopicID[:])
		}
		texts[p.Topic] = fmt.Append(texts[p.Topic], p.ID, p.Replicas)
	}
	b := &Basis{ClusterID: v.ClusterID, Topics: map[string]string{}}
	for name, text := range texts {
		digest := sha256.Sum256(text)
		b.Topics[name] = fmt.Sprintf("%x", digest[:8])
	}
	return b
}

func byPartition(moves []Move) map[rawrequest.Partition]Move {
	all := make(map[rawrequest.Partition]Move, len(moves))
	for _, m := range moves {
		all[m.partition()] = m
	}
	return all
}

// reordered returns the original replicas, with the new preferred leader first if it is one of them.
func (m Move) reordered() []int32 {
	if i := slices.Index(m.From, m.To[0]); i > 0 {
		return slices.Concat(m.To[:1], m.From[:i], m.From[i+1:])
	}
	return m.From
}

// passes reports whether the move has these replicas at its start, between its phases or at its end.
func (m Move) passes(replicas []int32) bool {
	return slices.Equal(replicas, m.From) || slices.Equal(replicas, m.reordered()) || slices.Equal(replicas, m.To)
}

// Phases returns the moves in the one or two groups in which they run, each followed by an election. A plan by traffic first changes
// the leaders that need no copy, which takes seconds and relieves the brokers that the copies are read from.
func (d Document) Phases() [][]Move {
	if !d.ByTraffic() || len(d.Moves) == 0 {
		return [][]Move{d.Moves}
	}
	var reorders, copies []Move
	for _, m := range d.Moves {
		if len(m.Added()) == 0 {
			reorders = append(reorders, m)
			continue
		}
		// A broker that is being drained may be down or cordoned, and Kafka then rejects even a new order that includes it.
		if first := m; !d.drains && !slices.Equal(m.From, m.reordered()) {
			first.To, m.From = m.reordered(), m.reordered()
			reorders = append(reorders, first)
		}
		copies = append(copies, m)
	}
	return slices.DeleteFunc([][]Move{reorders, copies}, func(moves []Move) bool { return len(moves) == 0 })
}

// Validate checks a document that was read from a file.
func (d Document) Validate() error {
	if d.Basis == nil {
		return errors.New("it is not the output of `ops balance --dry-run -o json`")
	}
	if len(byPartition(d.Moves)) < len(d.Moves) {
		return errors.New("it moves a partition twice")
	}
	for _, m := range d.Moves {
		if distinct := slices.Compact(slices.Sorted(slices.Values(m.To))); len(m.To) == 0 || len(distinct) != len(m.To) || len(m.To) != len(m.From) {
			return fmt.Errorf("it moves %s from brokers %v to %v", m, m.From, m.To)
		}
	}
	return nil
}

// Remaining returns the part of an approved plan that has yet to run. It returns an error if the assignment has changed other
// than by the plan's own moves, or if a move is no longer safe. Topics that were created since do not matter, and neither do
// deleted ones without moves.
func (d Document) Remaining(v cluster.View, disks map[int32]adminapi.Disk) (Document, error) {
	planned := byPartition(d.Moves)
	if err := d.Basis.check(basisOf(v, planned)); err != nil {
		return d, err
	}
	partitions := make(map[rawrequest.Partition]cluster.Partition, len(planned))
	for _, p := range v.Partitions {
		if _, moves := planned[p.Key()]; moves {
			partitions[p.Key()] = p
		}
	}
	var moves []Move
	for _, m := range d.Moves {
		p, exists := partitions[m.partition()]
		if !exists || !m.passes(p.Replicas) {
			return d, fmt.Errorf("partition %s was deleted or reassigned", m)
		}
		if m.From, m.topicID = p.Replicas, p.TopicID; slices.Equal(p.Replicas, m.To) && !p.Displaced() {
			continue // complete, including the election
		}
		if err := m.checkSafe(v, p); err != nil {
			return d, err
		}
		moves = append(moves, m)
	}
	rest := Show(v, moves, disks)
	rest.Basis, rest.Traffic = d.Basis, d.Traffic
	for i := range rest.Brokers {
		b := &rest.Brokers[i]
		if j := slices.IndexFunc(d.Brokers, func(other Load) bool { return other.Broker == b.Broker }); j >= 0 {
			b.TrafficBefore, b.TrafficAfter = d.Brokers[j].TrafficBefore, d.Brokers[j].TrafficAfter
		}
		if b.During == b.Before {
			continue
		}
		if _, known := disks[b.Broker]; !known {
			return d, fmt.Errorf("broker %d did not report the sizes of its log directories", b.Broker)
		}
		if b.DiskBytes > 0 && float64(b.BytesAfter-b.BytesBefore) > loadOf(disks[b.Broker], adminapi.Dir.Room).free {
			return d, fmt.Errorf("broker %d would exceed %.0f%% disk usage", b.Broker, 100*maxDiskUsage)
		}
	}
	return rest, nil
}

func (b *Basis) check(now *Basis) error {
	if b.ClusterID != now.ClusterID {
		return fmt.Errorf("it is for cluster %q, and this is %q", b.ClusterID, now.ClusterID)
	}
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(b.Topics)), func(name string) bool {
		return now.Topics[name] == "" || now.Topics[name] == b.Topics[name]
	})
	if len(changed) > 0 {
		return fmt.Errorf("the assignment of %s has changed", phrase.JoinTruncated(changed, maxNamed))
	}
	return nil
}

// checkSafe returns an error if a plan would no longer make this move.
func (m Move) checkSafe(v cluster.View, p cluster.Partition) error {
	for _, id := range m.To {
		switch {
		case !v.Registered(id):
			return fmt.Errorf("broker %d is down", id)
		case v.Cordoned(id):
			return fmt.Errorf("broker %d is cordoned", id)
		case v.InMaintenance(id) && slices.Contains(m.Added(), id):
			return fmt.Errorf("broker %d is in maintenance", id)
		}
	}
	if p.Offline() || p.UnderReplicated() {
		return fmt.Errorf("partition %s is offline or under-replicated", p)
	}
	if others, _ := v.SplitDemoted(slices.Concat(m.From, m.To)); v.Demoted(m.To[0]) && len(others) > 0 {
		return fmt.Errorf("broker %d is demoted, but would lead %s", m.To[0], m)
	}
	return nil
}
