package group

import (
	"context"
	"fmt"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/ops/internal/connection"
	"weir/ops/internal/topics/topic"
	"weir/provision/broker"
)

// Kafka's names for the group types other than consumer groups.
const (
	// Share groups let several consumers read the same partition (KIP-932).
	Share = "share"
	// Streams groups use the dedicated Kafka Streams rebalance protocol (KIP-1071).
	Streams = "streams"
)

// typeOf returns a group's type as listed by its coordinator, or "" if the group does not exist.
func typeOf(b *sarama.Broker, name string) (string, error) {
	resp, err := b.ListGroups(&sarama.ListGroupsRequest{Version: listVersion})
	if err == nil && resp.Err != sarama.ErrNoError {
		err = resp.Err
	}
	if err != nil {
		return "", err
	}
	return strings.ToLower(resp.GroupsData[name].GroupType), nil
}

// describeShare fetches a share group's description and per-partition offsets from its coordinator.
func describeShare(ctx context.Context, s *connection.Session, address, name string) (groupInfo, map[topic.Partition]position, error) {
	request := kmsg.NewPtrShareGroupDescribeRequest()
	request.Version, request.GroupIDs = 1, []string{name}
	resp, err := broker.Call[*kmsg.ShareGroupDescribeResponse](ctx, s.Access(), address, request)
	if err != nil {
		return groupInfo{}, nil, err
	}
	groups := resp.Groups
	if len(groups) != 1 {
		return groupInfo{}, nil, sarama.ErrIncompleteResponse
	}
	if code := sarama.KError(groups[0].ErrorCode); code != sarama.ErrNoError {
		return groupInfo{}, nil, code
	}
	info := groupInfo{state: groups[0].GroupState, protocol: groups[0].Assignor}
	for _, m := range groups[0].Members {
		r := reader{Member: Member{ID: m.MemberID, Client: m.ClientID, Host: strings.TrimPrefix(m.ClientHost, "/")}}
		for _, t := range m.Assignment.TopicPartitions {
			r.add(t.Topic, t.Partitions)
		}
		info.members = append(info.members, r)
	}
	offsets, err := shareOffsets(ctx, s, address, name)
	return info, offsets, err
}

// position is a group's progress in one partition. All records before start have been consumed. lag is -1 if
// the broker does not compute it.
type position struct{ start, lag int64 }

func shareOffsets(ctx context.Context, s *connection.Session, address, name string) (map[topic.Partition]position, error) {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: name}}
	request.Version = 1 // version 1 includes the lag (KIP-1226)
	resp, err := broker.Call[*kmsg.DescribeShareGroupOffsetsResponse](ctx, s.Access(), address, request, 0)
	if err != nil {
		return nil, err
	}
	all := map[topic.Partition]position{}
	for _, g := range resp.Groups {
		if code := sarama.KError(g.ErrorCode); code != sarama.ErrNoError {
			return nil, code
		}
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				code := sarama.KError(p.ErrorCode)
				if code == sarama.ErrUnknownTopicOrPartition {
					continue // the topic was deleted
				}
				if code != sarama.ErrNoError {
					return nil, fmt.Errorf("partition %s-%d: %w", t.Topic, p.Partition, code)
				}
				all[topic.Partition{Topic: t.Topic, ID: p.Partition}] = position{p.StartOffset, p.Lag}
			}
		}
	}
	return all, nil
}

// describeStreams fetches a streams group's description from its coordinator. Streams groups commit offsets
// like consumer groups, but the response does not map tasks to individual partitions.
func describeStreams(ctx context.Context, s *connection.Session, address, name string) (groupInfo, error) {
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Version, request.Groups = 0, []string{name}
	resp, err := broker.Call[*kmsg.StreamsGroupDescribeResponse](ctx, s.Access(), address, request)
	if err != nil {
		return groupInfo{}, err
	}
	groups := resp.Groups
	if len(groups) != 1 {
		return groupInfo{}, sarama.ErrIncompleteResponse
	}
	if code := sarama.KError(groups[0].ErrorCode); code != sarama.ErrNoError {
		return groupInfo{}, code
	}
	info := groupInfo{state: groups[0].State}
	for _, m := range groups[0].Members {
		assigned := 0
		for _, task := range m.Assignment.ActiveTasks {
			assigned += len(task.Partitions)
		}
		info.members = append(info.members, reader{Member: Member{ID: m.MemberID, Client: m.ClientID, Host: strings.TrimPrefix(m.ClientHost, "/"), Assigned: assigned}})
	}
	return info, nil
}
