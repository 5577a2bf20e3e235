package reassign

import (
	"context"

	"weir/ops/topics/topic"
)

const (
	// SmallBatch limits the bytes that a batch may copy and still get more partitions: a few seconds'
	// work, as long as a batch takes that copies nothing.
	SmallBatch = 256 << 20
	// mostAtOnce bounds a batch of small partitions: each of them costs the controller some writes.
	maxBatchSize = 100
)

// batches divides moves into batches of least moves each, and of more while those copy no more than
// small bytes; 0 allows no more.
func batches[M any](moves []M, minSize int, small int64, size func(M) int64) (all [][]M) {
	var bytes int64
	for _, m := range moves {
		last := len(all) - 1
		if last < 0 || len(all[last]) >= minSize && (small == 0 || bytes+size(m) > small || len(all[last]) >= maxBatchSize) {
			all, bytes = append(all, nil), 0
			last++
		}
		all[last] = append(all[last], m)
		bytes += size(m)
	}
	return all
}

// sizes returns how many bytes each move copies. What no broker tells counts as a batch of its own.
func (r Run) sizes(ctx context.Context) func(Move) int64 {
	unknown := func(Move) int64 { return r.Small }
	if r.Small == 0 {
		return unknown
	}
	view, err := r.view(ctx)
	if err != nil {
		return unknown
	}
	disks, _ := topic.Sizes(ctx, r.Session, view.Brokers)
	return func(m Move) int64 {
		var largest int64 = -1
		for _, id := range m.From {
			if replica, known := disks[id].Partitions[topic.Partition{Topic: m.Topic, ID: m.ID}]; known {
				largest = max(largest, replica.Bytes)
			}
		}
		if largest < 0 {
			return r.Small
		}
		return largest * int64(len(m.Added()))
	}
}

// diskSizes is like sizes, for moves between the disks of a broker.
func (r Run) diskSizes(ctx context.Context) func(DiskMove) int64 {
	disks, err := Disks(ctx, r.Session)
	return func(m DiskMove) int64 {
		if replica, known := disks[m.Broker].Partitions[m.partition()]; known && err == nil {
			return replica.Bytes
		}
		return r.Small
	}
}
