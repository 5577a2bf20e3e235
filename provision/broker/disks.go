package broker

import (
	"context"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// moveLogsVersion is the first AlterReplicaLogDirs version with tagged fields (Kafka 2.4), which Exchange
// requires.
const moveLogsVersion = 2

// Place assigns a broker's replica of a partition to a log directory.
type Place struct {
	Topic string
	ID    int32
	Dir   string
}

// MoveLogs asks the broker at address (host:port) to move replicas between its log directories. It returns once
// the move has started; the broker switches to each copy when it is complete. Assigning a replica to its
// current directory cancels its move.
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
			// Ignore topics that have been deleted in the meantime.
			if code := sarama.KError(p.ErrorCode); code != sarama.ErrNoError && code != sarama.ErrUnknownTopicOrPartition {
				refused = append(refused, fmt.Errorf("%s-%d: %w", t.Topic, p.Partition, code))
			}
		}
	}
	return errors.Join(refused...)
}
