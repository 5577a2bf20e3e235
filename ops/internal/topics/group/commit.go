package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/groups"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// CheckStopped returns an error if the group has members.
func (d Description) CheckStopped() error {
	if !d.Live() {
		return nil
	}
	return hint.Wrap(fmt.Errorf("group %s is still active (state %s, %s)", d.Name, d.State, phrase.Count(len(d.Members), "member")),
		"stop its consumers first; to list them, run `ops group describe %s`", argument(d.Name))
}

// Require returns an error unless a client may perform an operation on the group and read the topics, so that a change fails
// before its prompt, and in a dry run. Kafka reports the operations for groups of all types, and for missing ones (KIP-430).
func (d Description) Require(ctx context.Context, s *opsconn.Session, operation string, topics ...string) error {
	if !s.IsClient() {
		return nil
	}
	request := &kmsg.DescribeGroupsRequest{Groups: []string{d.Name}, IncludeAuthorizedOperations: true}
	response, err := groups.Call[*kmsg.DescribeGroupsResponse](ctx, d.cluster, d.Coordinator, request, 5)
	if err != nil {
		return err
	}
	for _, g := range response.Groups {
		if g.AuthorizedOperations > 0 && g.AuthorizedOperations&(1<<access.OperationCode(operation)) == 0 {
			return adminapi.MissingPermission("group "+d.Name, operation)
		}
	}
	for _, topic := range slices.Compact(topics) {
		if err := s.RequireOnTopic(ctx, topic, access.Read); err != nil {
			return err
		}
	}
	return nil
}

// CheckUnchanged returns an error if the moves start from other offsets than the group has, so that their counts are wrong.
func (d Description) CheckUnchanged(moves []Move) error {
	for _, m := range moves {
		if now := d.offset(rawrequest.Partition{Topic: m.Topic, ID: m.ID}); now != m.Old {
			return hint.Wrap(fmt.Errorf("group %s committed offset %d for %s-%d in the meantime, so nothing was reset", d.Name, now, m.Topic, m.ID),
				"stop all of its consumers, and run the command again")
		}
	}
	return nil
}

// Reset commits the new offsets. Kafka rejects the request if a consumer has joined in the meantime.
func (d Description) Reset(ctx context.Context, moves []Move) error {
	if d.Type == Share {
		return d.changeError("reset", "Read", d.alterShareOffsets(ctx, moves))
	}
	return d.changeError("reset", "Read", d.commit(ctx, moves))
}

func (d Description) commit(ctx context.Context, moves []Move) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = d.Name, groups.Unknown
	for topic, partitions := range byTopic(moves, func(m Move) (string, kmsg.OffsetCommitRequestTopicPartition) {
		return m.Topic, kmsg.OffsetCommitRequestTopicPartition{Partition: m.ID, Offset: m.New, LeaderEpoch: groups.Unknown, Metadata: new("")}
	}) {
		request.Topics = append(request.Topics, kmsg.OffsetCommitRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := groups.Call[*kmsg.OffsetCommitResponse](ctx, d.cluster, d.Coordinator, request, 9)
	if err != nil {
		return err
	}
	r := results{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			r.add(fmt.Sprintf("%s-%d", t.Topic, p.Partition), p.ErrorCode)
		}
	}
	return r.err(len(moves))
}

func (d Description) alterShareOffsets(ctx context.Context, moves []Move) error {
	request := &kmsg.AlterShareGroupOffsetsRequest{GroupID: d.Name}
	for topic, partitions := range byTopic(moves, func(m Move) (string, kmsg.AlterShareGroupOffsetsRequestTopicPartition) {
		return m.Topic, kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: m.ID, StartOffset: m.New}
	}) {
		request.Topics = append(request.Topics, kmsg.AlterShareGroupOffsetsRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := groups.Call[*kmsg.AlterShareGroupOffsetsResponse](ctx, d.cluster, d.Coordinator, request, 0)
	if err != nil {
		return err
	}
	r := results{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			r.add(fmt.Sprintf("%s-%d", t.Topic, p.Partition), p.ErrorCode)
		}
	}
	return cmp.Or(groups.ErrorOf(response.ErrorCode), r.err(len(moves)))
}

// byTopic converts items to the partitions of a request.
func byTopic[T, P any](items []T, convert func(T) (topic string, partition P)) map[string][]P {
	all := map[string][]P{}
	for _, item := range items {
		topic, p := convert(item)
		all[topic] = append(all[topic], p)
	}
	return all
}

// results holds the names of the items of a response, by error code.
type results map[int16][]string

func (r results) add(name string, code int16) { r[code] = append(r[code], name) }

// err returns an error unless all of the requested items have succeeded. Kafka applies each of them separately.
func (r results) err(requested int) error {
	var errs []error
	for _, code := range slices.Sorted(maps.Keys(r)) {
		if code != 0 {
			errs = append(errs, fmt.Errorf("%s: %w", phrase.List(slices.Sorted(slices.Values(r[code]))), groups.ErrorOf(code)))
		}
	}
	switch done := len(r[0]); {
	case len(errs) > 0 && done > 0:
		return fmt.Errorf("only %d of %d changes were made: %w", done, requested, errors.Join(errs...))
	case len(errs) == 0 && done != requested:
		return sarama.ErrIncompleteResponse
	}
	return errors.Join(errs...)
}

// changeError explains the error of a change that needs the given operation on the group. It returns nil if err is nil.
func (d Description) changeError(action, operation string, err error) error {
	if err == nil {
		return nil
	}
	joined := []error{sarama.ErrUnknownMemberId, sarama.ErrRebalanceInProgress, sarama.ErrNonEmptyGroup, sarama.ErrGroupSubscribedToTopic}
	if slices.ContainsFunc(joined, func(code error) bool { return errors.Is(err, code) }) {
		err = fmt.Errorf("a consumer has just joined it: %w", err)
	}
	return withPermission(fmt.Errorf("cannot %s group %s: %w", action, d.Name, err), operation, d.Name)
}
