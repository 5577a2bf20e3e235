package popularity

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// othersInterval is how often the end offsets of other instances' partitions are polled. It matches the
// interval at which results are displayed.
const othersInterval = 2 * time.Second

// logEnd is the end offset of a partition and the time at which its leader last reported it.
type logEnd struct {
	offset     int64
	reportedAt time.Time
}

// remotePartitions tracks the partitions owned by other instances. This instance does not consume them, but
// polls their end offsets so that the reported lag covers the whole topic.
type remotePartitions struct {
	mu         sync.Mutex
	partitions []int32
	ends       map[int32]logEnd
}

// set replaces the list of partitions owned by other instances.
func (o *remotePartitions) set(partitions []int32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.partitions = partitions
}

func (o *remotePartitions) setEnd(partition int32, found logEnd) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ends == nil {
		o.ends = map[int32]logEnd{}
	}
	o.ends[partition] = found
}

func (o *remotePartitions) logEnd(partition int32) logEnd {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ends[partition]
}

func (o *remotePartitions) list() []int32 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.partitions)
}

// updateOthers records which partitions this instance does not consume.
func (e *engine) updateOthers() {
	e.others.set(slices.DeleteFunc(slices.Clone(e.partitions), func(p int32) bool { return e.followers[p] != nil }))
}

// watchOthers polls the end offsets until ctx is done. If a leader is unreachable, its partition keeps the
// previous offset and timestamp.
func (e *engine) watchOthers(ctx context.Context) error {
	ticker := time.NewTicker(othersInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		for _, partition := range e.others.list() {
			if offset, err := e.client.GetOffset(e.settings.Topic, partition, sarama.OffsetNewest); err == nil {
				e.others.setEnd(partition, logEnd{offset, time.Now()})
			}
		}
	}
}
