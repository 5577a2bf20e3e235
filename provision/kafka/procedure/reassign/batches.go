package reassign

import (
	"context"

	"weir/provision/kafka/client/rawrequest"
)

const (
	// SmallBatch is the number of bytes up to which a batch may grow beyond its normal partition count. Copying
	// that much takes a few seconds, about the same as the fixed overhead of a batch.
	SmallBatch = 256 << 20
	// maxBatchSize caps a batch of small partitions, because each partition costs the controller several
	// writes.
	maxBatchSize = 100
)

// batches splits moves into batches of minSize moves. A batch grows beyond that as long as it copies at most
// small bytes. If small is 0, batches do not grow.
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

// sizes returns a function that estimates the bytes that a move copies. A move of unknown size counts as a full
// batch.
func (r Run) sizes(ctx context.Context) func(Move) int64 {
	unknown := func(Move) int64 { return r.SmallBatchBytes }
	if r.SmallBatchBytes == 0 {
		return unknown
	}
	view, err := r.view(ctx)
	if err != nil {
		return unknown
	}
	disks, _ := r.Session.Sizes(ctx, view.Brokers)
	return func(m Move) int64 {
		var largest int64 = -1
		for _, id := range m.From {
			if replica, known := disks[id].Partitions[rawrequest.Partition{Topic: m.Topic, ID: m.ID}]; known {
				largest = max(largest, replica.Bytes)
			}
		}
		if largest < 0 {
			return r.SmallBatchBytes
		}
		return largest * int64(len(m.Added()))
	}
}

// diskSizes is like sizes, but for moves between the log directories of a broker.
func (r Run) diskSizes(ctx context.Context) func(DiskMove) int64 {
	disks, err := Disks(ctx, r.Session)
	return func(m DiskMove) int64 {
		if replica, known := disks[m.Broker].Partitions[m.partition()]; known && err == nil {
			return replica.Bytes
		}
		return r.SmallBatchBytes
	}
}
