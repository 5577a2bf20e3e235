package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Reassignment is a partition reassignment in progress (KIP-455).
type Reassignment struct {
	Topic     string
	Partition int32
	// Replicas includes both Adding and Removing.
	Replicas, Adding, Removing []int32
}

func (r Reassignment) String() string { return fmt.Sprintf("%s-%d", r.Topic, r.Partition) }

// Original returns the replicas that the partition had before the reassignment.
func (r Reassignment) Original() []int32 { return r.without(r.Adding) }

// Target returns the replicas that the partition has after the reassignment.
func (r Reassignment) Target() []int32 { return r.without(r.Removing) }

func (r Reassignment) without(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(r.Replicas), func(id int32) bool { return slices.Contains(ids, id) })
}

// Reassignments lists all reassignments in progress, sorted by topic and partition. In ZooKeeper mode, address must be
// the controller's. It uses kmsg because sarama cannot send the null topic list that means "all topics".
func (a Access) Reassignments(ctx context.Context, address string) ([]Reassignment, error) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest()
	request.TimeoutMillis = int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	response, err := Call[*kmsg.ListPartitionReassignmentsResponse](ctx, a, address, request)
	if err != nil {
		return nil, err
	}
	var all []Reassignment
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			all = append(all, Reassignment{t.Topic, p.Partition, p.Replicas, p.AddingReplicas, p.RemovingReplicas})
		}
	}
	slices.SortFunc(all, func(a, b Reassignment) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return all, nil
}

// Assignment is the target replica list of a partition. Nil replicas cancel the reassignment in progress.
type Assignment struct {
	Topic     string
	Partition int32
	Replicas  []int32
}

// PartitionErrors holds the result of each assignment of a request, in order. Accepted assignments have a nil entry.
type PartitionErrors []error

// Err joins the errors of all partitions.
func (e PartitionErrors) Err() error { return errors.Join(e...) }

// Reassign sends AlterPartitionReassignments. The error applies to the whole request; the controller accepts or rejects
// each partition separately. It uses kmsg because sarama does not export the errors of partitions.
func (a Access) Reassign(ctx context.Context, address string, assignments []Assignment) (PartitionErrors, error) {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = int32(dialer{ctx, a}.responseTimeout().Milliseconds())
	for _, one := range assignments {
		i := slices.IndexFunc(request.Topics, func(t kmsg.AlterPartitionAssignmentsRequestTopic) bool { return t.Topic == one.Topic })
		if i < 0 {
			i, request.Topics = len(request.Topics), append(request.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: one.Topic})
		}
		request.Topics[i].Partitions = append(request.Topics[i].Partitions,
			kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: one.Partition, Replicas: one.Replicas})
	}
	response, err := Call[*kmsg.AlterPartitionAssignmentsResponse](ctx, a, address, request)
	if err != nil {
		return nil, err
	}
	errs := make(PartitionErrors, len(assignments))
	for i, one := range assignments {
		if err := partitionResult(response, one); err != nil {
			errs[i] = fmt.Errorf("partition %s-%d: %w", one.Topic, one.Partition, err)
		}
	}
	return errs, nil
}

func partitionResult(response *kmsg.AlterPartitionAssignmentsResponse, of Assignment) error {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if t.Topic == of.Topic && p.Partition == of.Partition {
				return ResponseError(p.ErrorCode, p.ErrorMessage)
			}
		}
	}
	return sarama.ErrIncompleteResponse
}
