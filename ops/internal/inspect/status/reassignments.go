package status

import (
	"context"
	"fmt"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// maxReassignmentRows limits the table; the JSON output lists all reassignments.
const maxReassignmentRows = 20

// Reassignment is a partition reassignment in progress, whichever tool started it.
type Reassignment struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// From and To are the replicas before and after the reassignment.
	From []int32 `json:"from"`
	To   []int32 `json:"to"`
	// Bytes is the size that the new replicas must reach in total, and LagBytes the part that is still missing. Both are 0 if
	// the size of the partition is unknown.
	Bytes    int64 `json:"bytes"`
	LagBytes int64 `json:"lagBytes"`
	// Down lists the brokers of To that are down.
	Down []int32 `json:"down,omitempty"`
}

// listReassignments queries the controller only if a partition is under-replicated, as it is while a new replica catches
// up. It returns nothing if the query fails, because an unavailable controller is reported elsewhere.
func listReassignments(ctx context.Context, s *opsconn.Session, k *Kafka, topics []Topic) []adminapi.Reassignment {
	if k == nil || k.Controller < 0 || s.RequireFeature(kafka.ReplicaMoves) != nil || !slices.ContainsFunc(topics, func(t Topic) bool { return t.UnderReplicated > 0 }) {
		return nil
	}
	all, _ := s.Reassignments(ctx)
	return all
}

// reassignmentsOf adds sizes and broker states to the controller's list.
func reassignmentsOf(listed []adminapi.Reassignment, k *Kafka, disks map[int32]topic.Disk) (all []Reassignment) {
	for _, one := range listed {
		r := Reassignment{Topic: one.Topic, Partition: one.Partition, From: one.Original(), To: one.Target()}
		partition, size := topic.Partition{Topic: one.Topic, ID: one.Partition}, int64(0)
		for _, id := range r.From {
			size = max(size, disks[id].Partitions[partition].Bytes)
		}
		for _, id := range one.Adding {
			r.Bytes += size
			r.LagBytes += max(0, size-disks[id].Partitions[partition].Bytes)
		}
		for _, b := range k.Brokers {
			if !b.Registered && slices.Contains(r.To, b.ID) {
				r.Down = append(r.Down, b.ID)
			}
		}
		all = append(all, r)
	}
	return all
}

func reassignmentBlock(all []Reassignment, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("REASSIGNING", "FROM", "TO", "LAG")
	for _, r := range all[:min(len(all), maxReassignmentRows)] {
		add, lag := t.Row, fmt.Sprintf("%s of %s", table.Bytes(r.LagBytes), table.Bytes(r.Bytes))
		if len(r.Down) > 0 {
			add, lag = t.BadRow, fmt.Sprintf("blocked: broker %d is down", r.Down[0])
		}
		add(fmt.Sprintf("%s-%d", r.Topic, r.Partition), topic.IDs(r.From), topic.IDs(r.To), lag)
	}
	if more := len(all) - maxReassignmentRows; more > 0 {
		t.Row(fmt.Sprintf("and %d more", more), "-", "-", "-")
	}
	return t
}
