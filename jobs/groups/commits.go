package groups

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
)

// batchedOffsetFetch is the first version of OffsetFetch that accepts several groups (KIP-709, Kafka 3.0).
const batchedOffsetFetch = 8

func committedOffsets(b *conn, groups batch) error {
	if b.versions[kmsg.OffsetFetch.Int16()] < batchedOffsetFetch {
		return committedOffsetsOneByOne(b, groups)
	}
	request := kmsg.NewPtrOffsetFetchRequest()
	for _, name := range groups.names() {
		request.Groups = append(request.Groups, kmsg.OffsetFetchRequestGroup{Group: name})
	}
	response, err := call[*kmsg.OffsetFetchResponse](b, request, batchedOffsetFetch)
	if err != nil {
		return err
	}
	for _, r := range response.Groups {
		g := groups.get(r.Group)
		g.Err = cmp.Or(g.Err, ErrorOf(r.ErrorCode))
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				g.addCommit(t.Topic, p.Partition, p.ErrorCode, p.Offset, Unknown, p.Metadata)
			}
		}
	}
	return nil
}

func committedOffsetsOneByOne(b *conn, groups batch) error {
	for name, g := range groups {
		response, err := call[*kmsg.OffsetFetchResponse](b, &kmsg.OffsetFetchRequest{Group: name}, batchedOffsetFetch-1)
		if err != nil {
			return err
		}
		g.Err = cmp.Or(g.Err, ErrorOf(response.ErrorCode))
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				g.addCommit(t.Topic, p.Partition, p.ErrorCode, p.Offset, Unknown, p.Metadata)
			}
		}
	}
	return nil
}

// shareOffsets reads the start offsets of share groups, and since version 1 their lag (KIP-1226).
func shareOffsets(b *conn, groups batch) error {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for _, name := range groups.names() {
		request.Groups = append(request.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: name})
	}
	response, err := call[*kmsg.DescribeShareGroupOffsetsResponse](b, request, 1)
	if err != nil {
		return err
	}
	for _, r := range response.Groups {
		g := groups.get(r.GroupID)
		g.Err = cmp.Or(g.Err, ErrorOf(r.ErrorCode))
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				g.addCommit(t.Topic, p.Partition, p.ErrorCode, p.StartOffset, p.Lag, nil)
			}
		}
	}
	return nil
}

func (g *Group) addCommit(topic string, id int32, code int16, offset, lag int64, metadata *string) {
	switch p, err := (rawrequest.Partition{Topic: topic, ID: id}), ErrorOf(code); {
	case errors.Is(err, sarama.ErrUnknownTopicOrPartition): // the topic was deleted
	case err != nil:
		g.Err = cmp.Or(g.Err, fmt.Errorf("partition %s: %w", p, err))
	case offset >= 0 || g.Type == Share: // a share group also lists the partitions that it has not fetched from yet
		committed := newPartition(p, max(offset, Unknown), lag)
		if metadata != nil {
			committed.Metadata = *metadata
		}
		g.Partitions = append(g.Partitions, committed)
	}
}
