package group

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/ops/internal/topics/topic"
)

// groupInfo is a group as described by its coordinator.
type groupInfo struct {
	state, protocol string
	members         []reader
}

// reader is a group member and its assigned partitions.
type reader struct {
	Member
	reads []topic.Partition
}

// describe fetches a group's description from its coordinator. For groups that use the Kafka 4 consumer
// protocol (KIP-848), the classic DescribeGroups request responds as if the group did not exist, so describe
// then falls back to ConsumerGroupDescribe.
func describe(b *sarama.Broker, group string, version sarama.KafkaVersion) (groupInfo, error) {
	info, err := describeClassic(b, group)
	if err != nil || info.state != "Dead" || !version.IsAtLeast(sarama.V4_0_0_0) {
		return info, err
	}
	request := sarama.NewConsumerGroupDescribeRequest(version)
	request.GroupIDs = []string{group}
	resp, err := b.ConsumerGroupDescribe(request)
	switch {
	case err != nil:
		return groupInfo{}, err
	case len(resp.Groups) != 1:
		return groupInfo{}, sarama.ErrIncompleteResponse
	case resp.Groups[0].ErrorCode == sarama.ErrGroupIDNotFound:
		return info, nil
	case resp.Groups[0].ErrorCode != sarama.ErrNoError:
		return groupInfo{}, resp.Groups[0].ErrorCode
	}
	return fromConsumerGroup(resp.Groups[0]), nil
}

func fromConsumerGroup(g sarama.ConsumerGroupDescription) groupInfo {
	info := groupInfo{state: g.GroupState, protocol: g.AssignorName}
	for _, m := range g.Members {
		r := reader{Member: Member{ID: m.MemberID, Client: m.ClientID, Host: strings.TrimPrefix(m.ClientHost, "/")}}
		for _, t := range m.Assignment.TopicPartitions {
			r.add(t.TopicName, t.Partitions)
		}
		info.members = append(info.members, r)
	}
	slices.SortFunc(info.members, func(a, b reader) int { return cmp.Compare(a.ID, b.ID) })
	return info
}

func describeClassic(b *sarama.Broker, group string) (groupInfo, error) {
	resp, err := b.DescribeGroups(&sarama.DescribeGroupsRequest{Version: 4, Groups: []string{group}})
	switch {
	case err != nil:
		return groupInfo{}, err
	case len(resp.Groups) != 1:
		return groupInfo{}, sarama.ErrIncompleteResponse
	case resp.Groups[0].Err != sarama.ErrNoError:
		return groupInfo{}, resp.Groups[0].Err
	}
	g := resp.Groups[0]
	info := groupInfo{state: g.State, protocol: g.Protocol}
	for _, id := range slices.Sorted(maps.Keys(g.Members)) {
		m := g.Members[id]
		r := reader{Member: Member{ID: id, Client: m.ClientId, Host: strings.TrimPrefix(m.ClientHost, "/")}}
		if assigned, err := m.GetMemberAssignment(); err == nil && assigned != nil {
			for name, ids := range assigned.Topics {
				r.add(name, ids)
			}
		}
		info.members = append(info.members, r)
	}
	return info, nil
}

func (r *reader) add(topicName string, ids []int32) {
	r.Assigned += len(ids)
	for _, id := range ids {
		r.reads = append(r.reads, topic.Partition{Topic: topicName, ID: id})
	}
}
