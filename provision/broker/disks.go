package broker

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// moveLogsVersion is the first one with tagged fields (Kafka 2.4), as Exchange needs it.
const moveLogsVersion = 2

// Place is the log directory in which a broker is to keep its replica of a partition.
type Place struct {
	Topic string
	ID    int32
	Dir   string
}

// MoveLogs has the broker at an address, host:port, copy replicas to other log directories
// of its own, and use the copies once they are complete. It returns when the broker has begun.
// A replica that is sent to where it is stops being copied.
func (a Access) MoveLogs(ctx context.Context, address string, to ...Place) error {
	request := &kmsg.AlterReplicaLogDirsRequest{Version: moveLogsVersion}
	for _, p := range to {
		request.Dirs = append(request.Dirs, kmsg.AlterReplicaLogDirsRequestDir{
			Dir: p.Dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: p.Topic, Partitions: []int32{p.ID}}},
		})
	}
	resp, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	var refused []error
	for _, t := range resp.(*kmsg.AlterReplicaLogDirsResponse).Topics {
		for _, p := range t.Partitions {
			// A topic that was deleted meanwhile has nothing to move.
			if code := sarama.KError(p.ErrorCode); code != sarama.ErrNoError && code != sarama.ErrUnknownTopicOrPartition {
				refused = append(refused, fmt.Errorf("%s-%d: %w", t.Topic, p.Partition, code))
			}
		}
	}
	return errors.Join(refused...)
}
