package adminapi

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMoveLogs(t *testing.T) {
	req := &kmsg.AlterReplicaLogDirsRequest{Version: moveLogsVersion}
	address := fakeBroker(t, req, &kmsg.AlterReplicaLogDirsResponse{Version: moveLogsVersion, Topics: []kmsg.AlterReplicaLogDirsResponseTopic{
		{Topic: "clicks", Partitions: []kmsg.AlterReplicaLogDirsResponseTopicPartition{{Partition: 0}, {Partition: 1, ErrorCode: int16(sarama.ErrLogDirNotFound)}}},
		{Topic: "gone", Partitions: []kmsg.AlterReplicaLogDirsResponseTopicPartition{{ErrorCode: int16(sarama.ErrUnknownTopicOrPartition)}}},
	}})
	err := plain.MoveLogs(t.Context(), address, Place{"clicks", 0, "/disk2"}, Place{"clicks", 1, "/disk9"})
	if !errors.Is(err, sarama.ErrLogDirNotFound) || !strings.Contains(err.Error(), "clicks-1") || strings.Contains(err.Error(), "clicks-0") || strings.Contains(err.Error(), "gone") {
		t.Errorf("got %v, want clicks-1 refused alone", err)
	}
	of := func(dir string, id int32) kmsg.AlterReplicaLogDirsRequestDir {
		return kmsg.AlterReplicaLogDirsRequestDir{Dir: dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "clicks", Partitions: []int32{id}}}}
	}
	if want := []kmsg.AlterReplicaLogDirsRequestDir{of("/disk2", 0), of("/disk9", 1)}; !reflect.DeepEqual(req.Dirs, want) {
		t.Errorf("the broker was asked %+v, want %+v", req.Dirs, want)
	}
}
