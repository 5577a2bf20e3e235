package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
)

// These limits keep the responses small. A response has an entry for each group and requested partition.
const (
	groupsPerRequest  = 200
	entriesPerRequest = 50_000
)

// Groups lists the groups that can have committed offsets, and whether each has members. It fails unless all brokers respond.
func (c *Client) Groups(ctx context.Context, m *Metadata) (active map[string]bool, _ error) {
	active = map[string]bool{}
	for _, address := range m.Brokers {
		response, err := Send[*kmsg.ListGroupsResponse](ctx, c, address, &kmsg.ListGroupsRequest{Version: 4})
		if err == nil {
			err = Error(response.ErrorCode, nil)
		}
		if err != nil {
			return nil, fmt.Errorf("list consumer groups: %w", err)
		}
		for _, g := range response.Groups {
			if g.ProtocolType != "share" {
				active[g.Group] = g.GroupState != "Empty" && g.GroupState != "Dead"
			}
		}
	}
	return active, nil
}

// coordinators returns the groups by the address of their coordinator.
func (c *Client) coordinators(ctx context.Context, groups ...string) (map[string][]string, error) {
	response, err := SendAny[*kmsg.FindCoordinatorResponse](ctx, c, &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: groups})
	if err != nil {
		return nil, err
	} else if len(response.Coordinators) != len(groups) {
		return nil, sarama.ErrIncompleteResponse
	}
	all := map[string][]string{}
	for _, found := range response.Coordinators {
		if err := Error(found.ErrorCode, nil); err != nil {
			return nil, fmt.Errorf("find the coordinator of group %q: %w", found.Key, err)
		}
		at := address(found.Host, found.Port)
		all[at] = append(all[at], found.Key)
	}
	return all, nil
}

// Committed returns the committed offsets of the groups, by topic. The brokers omit the topics that the client may not describe,
// and log a denial for each.
func (c *Client) Committed(ctx context.Context, groups ...string) (map[string][]archive.GroupOffset, error) {
	return c.committed(ctx, nil, groups, groupsPerRequest)
}

// CommittedIn is like [Client.Committed], but requests only the given topics.
func (c *Client) CommittedIn(ctx context.Context, topics []*Topic, groups ...string) (map[string][]archive.GroupOffset, error) {
	var wanted []kmsg.OffsetFetchRequestGroupTopic
	partitions := 0
	for _, t := range topics {
		one := kmsg.OffsetFetchRequestGroupTopic{Topic: t.Name}
		for p := range t.Leaders {
			one.Partitions = append(one.Partitions, int32(p))
		}
		wanted, partitions = append(wanted, one), partitions+len(t.Leaders)
	}
	if partitions == 0 {
		return map[string][]archive.GroupOffset{}, nil
	}
	return c.committed(ctx, wanted, groups, min(groupsPerRequest, 1+entriesPerRequest/partitions))
}

// committed requests all topics if topics is nil.
func (c *Client) committed(ctx context.Context, topics []kmsg.OffsetFetchRequestGroupTopic, groups []string, perRequest int) (map[string][]archive.GroupOffset, error) {
	all := map[string][]archive.GroupOffset{}
	for some := range slices.Chunk(groups, perRequest) {
		coordinators, err := c.coordinators(ctx, some...)
		if err != nil {
			return nil, err
		}
		for address, groups := range coordinators {
			if err := c.addCommitted(ctx, address, topics, groups, all); err != nil {
				return nil, err
			}
		}
	}
	for _, offsets := range all {
		slices.SortFunc(offsets, func(a, b archive.GroupOffset) int {
			return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Partition, b.Partition))
		})
	}
	return all, nil
}

func (c *Client) addCommitted(ctx context.Context, address string, topics []kmsg.OffsetFetchRequestGroupTopic, groups []string, all map[string][]archive.GroupOffset) error {
	request := &kmsg.OffsetFetchRequest{Version: 8}
	for _, group := range groups {
		request.Groups = append(request.Groups, kmsg.OffsetFetchRequestGroup{Group: group, Topics: topics})
	}
	response, err := Send[*kmsg.OffsetFetchResponse](ctx, c, address, request)
	if err != nil {
		return err
	}
	for _, g := range response.Groups {
		code := g.ErrorCode
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				if code = cmp.Or(code, p.ErrorCode); p.Offset >= 0 && p.Partition >= 0 {
					all[t.Topic] = append(all[t.Topic], archive.GroupOffset{Group: g.Group, Partition: p.Partition, Offset: p.Offset, Metadata: *cmp.Or(p.Metadata, new(""))})
				}
			}
		}
		if code != 0 && sarama.KError(code) != sarama.ErrGroupIDNotFound {
			return fmt.Errorf("fetch the offsets of group %q: %w", g.Group, sarama.KError(code))
		}
	}
	return nil
}

// toCoordinator sends a request to a group's coordinator, with retries. code extracts the error code from the response.
func toCoordinator[R kmsg.Response](ctx context.Context, c *Client, group string, request kmsg.Request, code func(R) int16) error {
	_, err := Retry(ctx, func() (response R, _ error) {
		coordinators, err := c.coordinators(ctx, group)
		for address := range coordinators {
			if response, err = Send[R](ctx, c, address, request); err == nil {
				err = Error(code(response), nil)
			}
		}
		return response, err
	})
	return err
}

// Commit sets the offsets of a group that has no members, with retries.
func (c *Client) Commit(ctx context.Context, group, topic string, offsets []archive.GroupOffset) error {
	t := kmsg.OffsetCommitRequestTopic{Topic: topic}
	for _, o := range offsets {
		t.Partitions = append(t.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1, Metadata: &o.Metadata})
	}
	request := &kmsg.OffsetCommitRequest{Version: 8, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{t}}
	return toCoordinator(ctx, c, group, request, func(r *kmsg.OffsetCommitResponse) (code int16) {
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				code = cmp.Or(code, p.ErrorCode)
			}
		}
		return code
	})
}

// DeleteGroup deletes a group if it exists, with retries.
func (c *Client) DeleteGroup(ctx context.Context, group string) error {
	return toCoordinator(ctx, c, group, &kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{group}}, func(r *kmsg.DeleteGroupsResponse) int16 {
		if len(r.Groups) == 0 || sarama.KError(r.Groups[0].ErrorCode) == sarama.ErrGroupIDNotFound {
			return 0
		}
		return r.Groups[0].ErrorCode
	})
}
