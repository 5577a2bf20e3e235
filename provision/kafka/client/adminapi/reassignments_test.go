package adminapi

import (
	"encoding/binary"
	"errors"
	"reflect"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/brokertest"
)

func TestReassignments_ListsAllTopicsInOneRequest(t *testing.T) {
	var code int16
	address := brokertest.Listen(t, func(request []byte) []byte {
		var req kmsg.ListPartitionReassignmentsRequest
		const header = 2 + 2 + 4 + 2 + len("weir") + 1 // API key, version, correlation ID, client ID and tags
		if int16(binary.BigEndian.Uint16(request)) != req.Key() || req.ReadFrom(request[header:]) != nil || req.Topics != nil {
			return nil
		}
		resp := kmsg.ListPartitionReassignmentsResponse{ErrorCode: code, Topics: []kmsg.ListPartitionReassignmentsResponseTopic{
			{Topic: "orders", Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{Partition: 2}, {Partition: 0}}},
		}}
		return resp.AppendTo([]byte{0, 0, 0, 1, 0})
	})
	got, err := plain.Reassignments(t.Context(), address)
	if want := []Reassignment{{Topic: "orders"}, {Topic: "orders", Partition: 2}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	code = int16(sarama.ErrNotController)
	if got, err := plain.Reassignments(t.Context(), address); got != nil || !errors.Is(err, sarama.ErrNotController) {
		t.Errorf("got %v, %v; want the broker's error", got, err)
	}
}
