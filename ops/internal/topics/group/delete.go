package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/groups"
	"weir/provision/message/hint"
)

// Delete deletes the group and its committed offsets. Kafka rejects the request if a consumer has joined in the meantime.
func (d Description) Delete(ctx context.Context) error {
	response, err := groups.Call[*kmsg.DeleteGroupsResponse](ctx, d.cluster, d.Coordinator, &kmsg.DeleteGroupsRequest{Groups: []string{d.Name}}, 2)
	r := results{}
	if err == nil && len(response.Groups) == 1 {
		r.add(d.Name, response.Groups[0].ErrorCode)
	}
	return d.changeError("delete", "Delete", cmp.Or(err, r.err(1)))
}

// committed returns the selected partitions that have a committed offset.
func (d Description) committed(s Selection) []groups.Partition {
	return slices.DeleteFunc(slices.Clone(d.group.Partitions), func(p groups.Partition) bool { return p.Committed < 0 || !s.has(p.Partition) })
}

// PlanDelete returns the number of selected offsets, or an error if the group or these offsets cannot be deleted now. An empty
// selection means the group itself.
func (d Description) PlanDelete(s Selection) (offsets int, err error) {
	if err := d.check(s); err != nil {
		return 0, err
	}
	if len(s) == 0 || d.Type == Share || d.group.Subscribed == nil {
		err = d.CheckStopped()
	}
	for _, topic := range slices.Sorted(maps.Keys(s)) {
		switch {
		case d.Type == Share && s[topic] != nil:
			return 0, errors.New("the offsets of a share group can only be deleted for a whole topic")
		case d.Type != Share && len(d.committed(Selection{topic: s[topic]})) == 0:
			return 0, fmt.Errorf("group %s has no such offsets for topic %s", d.Name, topic)
		case d.group.Subscribed[topic]:
			return 0, hint.Wrap(fmt.Errorf("a member of group %s subscribes to topic %s", d.Name, topic),
				"stop its consumers first; to list them, run `ops group describe %s`", argument(d.Name))
		}
	}
	return len(d.committed(s)), err
}

// DeleteOffsets deletes the selected offsets. Kafka rejects the request if a member has subscribed to their topic in the meantime.
func (d Description) DeleteOffsets(ctx context.Context, s Selection) error {
	if d.Type == Share {
		return d.changeError("delete the offsets of", "Delete", d.deleteShareOffsets(ctx, s))
	}
	return d.changeError("delete the offsets of", "Delete", d.deleteCommits(ctx, s))
}

func (d Description) deleteCommits(ctx context.Context, s Selection) error {
	request, selected := &kmsg.OffsetDeleteRequest{Group: d.Name}, d.committed(s)
	for topic, partitions := range byTopic(selected, func(p groups.Partition) (string, kmsg.OffsetDeleteRequestTopicPartition) {
		return p.Topic, kmsg.OffsetDeleteRequestTopicPartition{Partition: p.ID}
	}) {
		request.Topics = append(request.Topics, kmsg.OffsetDeleteRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := groups.Call[*kmsg.OffsetDeleteResponse](ctx, d.cluster, d.Coordinator, request, 0)
	if err != nil {
		return err
	}
	r := results{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			r.add(fmt.Sprintf("%s-%d", t.Topic, p.Partition), p.ErrorCode)
		}
	}
	return cmp.Or(groups.ErrorOf(response.ErrorCode), r.err(len(selected)))
}

func (d Description) deleteShareOffsets(ctx context.Context, s Selection) error {
	request := &kmsg.DeleteShareGroupOffsetsRequest{GroupID: d.Name}
	for topic := range s {
		request.Topics = append(request.Topics, kmsg.DeleteShareGroupOffsetsRequestTopic{Topic: topic})
	}
	response, err := groups.Call[*kmsg.DeleteShareGroupOffsetsResponse](ctx, d.cluster, d.Coordinator, request, 0)
	if err != nil {
		return err
	}
	r := results{}
	for _, t := range response.Topics {
		r.add(t.Topic, t.ErrorCode)
	}
	return cmp.Or(groups.ErrorOf(response.ErrorCode), r.err(len(s)))
}
