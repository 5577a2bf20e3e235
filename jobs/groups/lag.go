package groups

import (
	"cmp"
	"errors"

	"weir/provision/kafka/client/rawrequest"
)

// Unknown is the value of an offset or a lag that does not exist or could not be read.
const Unknown = -1

// The values of [Partition.Err] that do not come from a failed request.
var (
	ErrBeyondEnd = errors.New("the committed offset is beyond the log end offset; consumers will fall back to auto.offset.reset")
	ErrDeleted   = errors.New("partition no longer exists")
)

// Partition is a group's position in one partition.
type Partition struct {
	rawrequest.Partition
	rawrequest.Log
	// Committed is the committed offset, or the start offset of a share group.
	Committed int64
	// Metadata is the text that was committed with the offset.
	Metadata string
	// Lag is the number of retained offsets that the group has yet to consume, up to the high watermark. Without a committed
	// offset, that is all of them.
	Lag int64
	// Expired is the number of offsets that were deleted before the group consumed them.
	Expired int64
	// Member is the consumer to which the partition is assigned, if any. In a share group, it is the first one.
	Member *Member
	// Unsubscribed is true if the group has members and none subscribes to the topic. The lag then does not count for the group.
	Unsubscribed bool
	// Err explains why Lag is unknown. It is sarama.ErrLeaderNotAvailable if the partition is offline.
	Err error

	// shareLag is the broker's figure for a share group, which excludes the records that were acknowledged out of order.
	shareLag int64
}

func newPartition(p rawrequest.Partition, committed, shareLag int64) Partition {
	return Partition{Partition: p, Log: rawrequest.Log{Earliest: Unknown, Stable: Unknown, Latest: Unknown}, Committed: committed, Lag: Unknown, shareLag: shareLag}
}

// Position returns the first retained offset that the group has not consumed.
func (p Partition) Position() int64 { return max(p.Committed, p.Earliest) }

func (p *Partition) setLog(log rawrequest.Log) {
	if p.Log = log; p.Committed > p.Latest {
		p.Err = ErrBeyondEnd
		return
	}
	p.Lag = max(0, p.Latest-p.Position())
	if p.Committed >= 0 {
		p.Expired = p.Position() - p.Committed
	}
	if p.Committed >= 0 && p.shareLag >= 0 {
		p.Lag = min(p.Lag, p.shareLag)
	}
}

// AddLag sets the Log, Lag, Expired and Err of the groups' partitions. The offsets must have been read after the groups, or a
// committed offset could be beyond the end. A partition that is in neither map no longer exists.
func AddLag(all []Group, logs map[rawrequest.Partition]rawrequest.Log, failed map[rawrequest.Partition]error) {
	for _, g := range all {
		for i := range g.Partitions {
			p := &g.Partitions[i]
			if log, found := logs[p.Partition]; found {
				p.setLog(log)
			} else {
				p.Err = cmp.Or(failed[p.Partition], ErrDeleted)
			}
		}
	}
}
