package fetchtest

import (
	"encoding/binary"
	"slices"
)

// Log is a partition of a [Broker]. It follows Kafka's rules for leader epochs (KIP-101 and KIP-595).
type Log struct {
	// Start is the log start offset, and Epoch the current leader epoch.
	Start int64
	Epoch int32
	// Leader is the leader's ID in the metadata. The broker's own ID is 0, and it lists no other.
	Leader int32

	batches []storedBatch
	// epochs holds the first offset of each leader epoch.
	epochs []epochStart
	end    int64
	// producers holds the latest epoch of each producer ID.
	producers map[int64]int16
}

type storedBatch struct {
	first, next, latestTime int64
	data                    []byte
}

type epochStart struct {
	epoch  int32
	offset int64
}

func newLog() *Log { return &Log{epochs: []epochStart{{}}, producers: map[int64]int16{}} }

// End returns the log end offset.
func (l *Log) End() int64 { return l.end }

// Append appends a batch of values with one timestamp, and returns its first offset.
func (l *Log) Append(time int64, values ...string) int64 {
	return l.AppendBatch(Values(0, time, values...))
}

// AppendBatch appends a batch, and returns the offset that it has assigned.
func (l *Log) AppendBatch(b Batch) int64 { return l.append(b.Bytes()) }

func (l *Log) append(data []byte) int64 {
	be := binary.BigEndian
	b := storedBatch{first: l.end, latestTime: int64(be.Uint64(data[35:])), data: slices.Clone(data)}
	b.next = b.first + int64(be.Uint32(data[23:])) + 1
	be.PutUint64(b.data, uint64(b.first))
	be.PutUint32(b.data[12:], uint32(l.Epoch))
	l.batches = append(l.batches, b)
	l.end = b.next
	return b.first
}

// Truncate removes the batches that end after an offset, as a crash does. The leader epoch stays the same.
func (l *Log) Truncate(offset int64) {
	for len(l.batches) > 0 && l.end > max(offset, l.Start) {
		last := l.batches[len(l.batches)-1]
		if last.first < l.Start {
			break
		}
		l.end = last.first
		l.batches = slices.Clip(l.batches[:len(l.batches)-1])
	}
	l.epochs = slices.DeleteFunc(slices.Clone(l.epochs), func(e epochStart) bool { return e.offset >= l.end })
	clear(l.producers)
	l.Elect(l.Epoch)
}

// Elect begins a leader epoch at the end of the log.
func (l *Log) Elect(epoch int32) {
	l.Epoch = epoch
	if len(l.epochs) == 0 || l.epochs[len(l.epochs)-1].epoch < epoch {
		l.epochs = append(slices.Clip(l.epochs), epochStart{epoch, l.end})
	}
}

// Compact removes the batch that starts at an offset.
func (l *Log) Compact(offset int64) {
	l.batches = slices.DeleteFunc(slices.Clone(l.batches), func(b storedBatch) bool { return b.first == offset })
}

// Replica returns a copy of the log.
func (l *Log) Replica() Log {
	replica := *l
	replica.batches = slices.Clone(l.batches)
	return replica
}

// endOfEpoch is LeaderEpochFileCache.endOffsetFor. The offset is negative if the epoch is too high.
func (l *Log) endOfEpoch(epoch int32) (int32, int64) {
	if epoch == l.Epoch {
		return epoch, l.end
	}
	higher := slices.IndexFunc(l.epochs, func(e epochStart) bool { return e.epoch > epoch })
	switch {
	case higher < 0:
		return -1, -1
	case higher == 0:
		return epoch, l.epochs[0].offset
	}
	return l.epochs[higher-1].epoch, l.epochs[higher].offset
}
