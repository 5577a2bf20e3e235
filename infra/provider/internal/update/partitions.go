package update

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// maxNewPartitions limits the partitions that are being created at a time. Concurrent topics share one request, which a KRaft
// controller rejects above 10,000 metadata records (QuorumController.MAX_RECORDS_PER_USER_OP). Brokers also create logs one by
// one, so each topic's timeout has to cover the others.
const maxNewPartitions = 1000

// PartitionLimit enforces maxNewPartitions. The zero value is ready to use.
type PartitionLimit struct {
	once sync.Once
	free *semaphore.Weighted
}

// Acquire waits until the partitions fit within the limit. A topic that exceeds the limit waits until it is the only one.
func (l *PartitionLimit) Acquire(ctx context.Context, partitions int) (release func(), err error) {
	l.once.Do(func() { l.free = semaphore.NewWeighted(maxNewPartitions) })
	weight := int64(min(max(partitions, 1), maxNewPartitions))
	if err := l.free.Acquire(ctx, weight); err != nil {
		return nil, err
	}
	return func() { l.free.Release(weight) }, nil
}
