package adminapi

import (
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/brokertest"
)

// The broker returns the partitions in pages, each with a cursor to the next.
func TestEligibleLeaders_FollowsPagination(t *testing.T) {
	topic := "orders"
	partition := func(id int32, elr, last []int32) kmsg.DescribeTopicPartitionsResponseTopicPartition {
		return kmsg.DescribeTopicPartitionsResponseTopicPartition{Partition: id, LeaderID: -1, EligibleLeaderReplicas: elr, LastKnownELR: last}
	}
	page := func(next *kmsg.DescribeTopicPartitionsResponseNextCursor, p ...kmsg.DescribeTopicPartitionsResponseTopicPartition) *kmsg.DescribeTopicPartitionsResponse {
		return &kmsg.DescribeTopicPartitionsResponse{Topics: []kmsg.DescribeTopicPartitionsResponseTopic{{Topic: &topic, Partitions: p}}, NextCursor: next}
	}
	address := brokertest.Listen(t, func(request []byte) []byte {
		var req kmsg.DescribeTopicPartitionsRequest
		const header = 2 + 2 + 4 + 2 + len("weir") + 1 // API key, version, correlation ID, client ID and tags
		if int16(binary.BigEndian.Uint16(request)) != req.Key() || req.ReadFrom(request[header:]) != nil || req.Topics[0].Topic != topic {
			return nil
		}
		resp := page(&kmsg.DescribeTopicPartitionsResponseNextCursor{Topic: topic, Partition: 1}, partition(0, []int32{1}, []int32{1}))
		if req.Cursor != nil && req.Cursor.Partition == 1 {
			resp = page(nil, partition(1, nil, []int32{2}))
		}
		return resp.AppendTo([]byte{0, 0, 0, 1, 0})
	})
	got, err := plain.EligibleLeaders(t.Context(), address, []string{topic})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]map[int32]Eligible{topic: {0: {Leaders: []int32{1}, LastKnown: []int32{1}}, 1: {LastKnown: []int32{2}}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
