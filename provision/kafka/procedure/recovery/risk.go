package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// DegradedPartition is a partition for which not every surviving replica was in sync, or none survives. The
// survivor's metadata may be outdated, so records of other partitions can be missing too.
type DegradedPartition struct {
	Topic string `json:"topic"`
	ID    int32  `json:"id"`
	// Surviving lists the replicas on surviving brokers, and InSync the subset that was in the ISR or ELR.
	Surviving []int32 `json:"surviving,omitempty"`
	InSync    []int32 `json:"inSync,omitempty"`
	// CopyOn lists the lost machines that still have the partition in one of their log directories.
	CopyOn []string `json:"copyOn,omitempty"`
}

func (p DegradedPartition) partition() cluster.Partition {
	return cluster.Partition{Topic: p.Topic, ID: p.ID}
}

func (p DegradedPartition) String() string { return p.partition().String() }

// AtRisk returns the partitions that have no surviving in-sync replica, and so may lose acknowledged records.
func (p *Plan) AtRisk() []DegradedPartition {
	return filter(p.degraded, func(d DegradedPartition) bool { return len(d.InSync) == 0 && !d.partition().OfReceipt() })
}

// degradedPartitions compares the replicas of each partition with the surviving brokers.
func degradedPartitions(partitions []cluster.Partition, survivors []int32) []DegradedPartition {
	var all []DegradedPartition
	for _, p := range partitions {
		surviving := intersect(p.Replicas, survivors)
		inSync := intersect(surviving, slices.Concat(p.ISR, p.ELR))
		if len(inSync) == 0 || len(inSync) < len(surviving) {
			all = append(all, DegradedPartition{Topic: p.Topic, ID: p.ID, Surviving: surviving, InSync: inSync})
		}
	}
	return all
}

// findCopies fills in CopyOn. A JBOD broker that lost its metadata disk still has the partitions on its other disks.
func (p *Plan) findCopies(ctx context.Context) error {
	for _, n := range filter(p.Nodes, func(n *NodeState) bool { return n.Lost && n.Broker && n.Unreachable == nil }) {
		held, err := n.disk.Partitions(ctx)
		if err != nil {
			return err
		}
		for i, d := range p.degraded {
			copyOn := filter(d.CopyOn, func(machine string) bool { return machine != n.Machine }) // a checkpoint's list may be outdated
			if held.Kept[d.String()] {
				copyOn = append(copyOn, n.Machine)
			}
			p.degraded[i].CopyOn = copyOn
		}
	}
	return nil
}

// checkCopies returns an error if electing an out-of-sync survivor would truncate a copy that a lost broker still has.
func (p *Plan) checkCopies() error {
	var copies []string
	for _, d := range p.AtRisk() {
		if len(d.Surviving) > 0 && len(d.CopyOn) > 0 {
			copies = append(copies, fmt.Sprintf("%s on %s", d, strings.Join(d.CopyOn, " and ")))
		}
	}
	if len(copies) == 0 || p.Phase != RestoreQuorum && p.Phase != ElectLeaders {
		return nil
	}
	return hint.Wrap(fmt.Errorf("electing an out-of-sync surviving replica would truncate replicas that may have newer records: %s", phrase.List(copies)),
		"see %s#a-lost-broker-still-has-partitions", remedy.RecoveryManual)
}

// givenUpTopics returns the topics with a partition that has to start empty. It omits topics for which a lost
// machine has the only copy of a partition, because an empty leader would truncate that copy.
func (p *Plan) givenUpTopics() []string {
	var topics, protected []string
	for _, d := range p.degraded {
		switch {
		case len(d.Surviving) > 0:
		case len(d.CopyOn) > 0:
			protected = append(protected, d.Topic)
		default:
			topics = append(topics, d.Topic)
		}
	}
	return filter(slices.Compact(topics), func(topic string) bool { return !slices.Contains(protected, topic) })
}

// intersect returns the ids in a that are also in b, in the order of a.
func intersect(a, b []int32) []int32 {
	return filter(a, func(id int32) bool { return slices.Contains(b, id) })
}
