package popularity

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// othersInterval is the interval at which leaders are asked for the ends of other
// instances' partitions. Results are shown at the same interval.
const othersInterval = 2 * time.Second

// end holds the end offset of a partition's log, and the time at which its leader
// last reported it.
type logEnd struct {
	offset     int64
	reportedAt time.Time
}

// others holds the partitions that other instances count. This instance does not read
// them, and asks for their ends instead: lag covers the whole topic.
type remotePartitions struct {
	mu         sync.Mutex
	partitions []int32
	ends       map[int32]logEnd
}

// are sets the partitions that others count.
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

// noteOthers records the partitions that are not followed here.
func (e *engine) updateOthers() {
	e.others.set(slices.DeleteFunc(slices.Clone(e.partitions), func(p int32) bool { return e.followers[p] != nil }))
}

// watchOthers asks until ctx ends. A leader that does not answer leaves its partition's end
// as old as it is.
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
