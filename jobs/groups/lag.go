package groups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/wire"
)

// Unknown is the value of an offset or a lag that does not exist or could not be read.
const Unknown = -1

// The values of [Partition.Err] that do not come from a failed request.
var (
	ErrBeyondEnd = errors.New("the committed offset is beyond the log end offset; consumers will fall back to auto.offset.reset")
	ErrDeleted   = errors.New("partition no longer exists")
)

// Log holds the offsets of a partition.
type Log struct {
	// Earliest is the log start offset, and Latest is the high watermark. Stable is the last stable offset, which is less
	// than Latest while a transaction is open.
	Earliest, Stable, Latest int64
}

// Partition is a group's position in one partition.
type Partition struct {
	wire.Partition
	Log
	// Committed is the committed offset, or the start offset of a share group.
	Committed int64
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

func newPartition(p wire.Partition, committed, shareLag int64) Partition {
	return Partition{Partition: p, Log: Log{Unknown, Unknown, Unknown}, Committed: committed, Lag: Unknown, shareLag: shareLag}
}

// Position returns the first retained offset that the group has not consumed.
func (p Partition) Position() int64 { return max(p.Committed, p.Earliest) }

func (p *Partition) setLog(log Log) {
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

// AddLag queries the leaders of the groups' partitions, and sets each partition's Log, Lag, Expired and Err.
func (c Cluster) AddLag(ctx context.Context, all []Group) {
	wanted := map[wire.Partition]bool{}
	for _, g := range all {
		for _, p := range g.Partitions {
			wanted[p.Partition] = true
		}
	}
	logs, failed := c.Logs(ctx, slices.Collect(maps.Keys(wanted)))
	for _, g := range all {
		for i := range g.Partitions {
			p := &g.Partitions[i]
			if p.Err = failed[p.Partition]; p.Err == nil {
				p.setLog(logs[p.Partition])
			}
		}
	}
}

// Logs returns either the offsets or an error for each partition.
func (c Cluster) Logs(ctx context.Context, partitions []wire.Partition) (map[wire.Partition]Log, map[wire.Partition]error) {
	// The last stable offset is read last, so that it is less than the high watermark only if a transaction is open.
	found, failed := c.listOffsets(ctx, partitions, query{time: sarama.OffsetOldest}, query{time: sarama.OffsetNewest}, query{sarama.OffsetNewest, sarama.ReadCommitted})
	logs := map[wire.Partition]Log{}
	for p, offsets := range found {
		logs[p] = Log{Earliest: offsets[0], Latest: offsets[1], Stable: min(offsets[1], offsets[2])}
	}
	return logs, failed
}

// OffsetsAt returns each partition's first offset at or after a time in Unix milliseconds, or Unknown if all records are older.
func (c Cluster) OffsetsAt(ctx context.Context, partitions []wire.Partition, time int64) (map[wire.Partition]int64, error) {
	found, failed := c.listOffsets(ctx, partitions, query{time: time})
	first := map[wire.Partition]int64{}
	for p, offsets := range found {
		first[p] = offsets[0]
	}
	return first, wire.JoinErrors(failed)
}

// query holds the parameters of a ListOffsets request.
type query struct {
	time      int64
	isolation sarama.IsolationLevel
}

// listOffsets returns, for each partition, either an offset for each query or an error.
func (c Cluster) listOffsets(ctx context.Context, partitions []wire.Partition, queries ...query) (found map[wire.Partition][]int64, failed map[wire.Partition]error) {
	found, failed = map[wire.Partition][]int64{}, map[wire.Partition]error{}
	led := map[int32][]wire.Partition{}
	for _, p := range slices.SortedFunc(slices.Values(partitions), wire.Partition.Compare) {
		switch leader, exists := c.Leaders[p]; {
		case !exists:
			failed[p] = ErrDeleted
		case leader < 0:
			failed[p] = sarama.ErrLeaderNotAvailable
		default:
			led[leader] = append(led[leader], p)
		}
	}
	topics, unreachable := onEach(ctx, c, maps.Keys(led), func(id int32, b *conn) (all []kmsg.ListOffsetsResponseTopic, _ error) {
		for _, q := range queries {
			response, err := call[*kmsg.ListOffsetsResponse](b, q.request(led[id]), 6)
			if err != nil {
				return nil, err
			}
			all = append(all, response.Topics...)
		}
		return all, nil
	})
	for _, t := range topics {
		for _, r := range t.Partitions {
			if p := (wire.Partition{Topic: t.Topic, ID: r.Partition}); r.ErrorCode != 0 {
				failed[p] = ErrorOf(r.ErrorCode)
			} else {
				found[p] = append(found[p], r.Offset)
			}
		}
	}
	maps.DeleteFunc(found, func(_ wire.Partition, offsets []int64) bool { return len(offsets) != len(queries) })
	for _, p := range partitions {
		if err := unreachable[c.Leaders[p]]; err != nil && failed[p] == nil {
			failed[p] = fmt.Errorf("the leader (broker %d) did not respond", c.Leaders[p])
		} else if found[p] == nil && failed[p] == nil {
			failed[p] = sarama.ErrIncompleteResponse
		}
	}
	return found, failed
}

// request returns the request for partitions that are sorted by topic.
func (q query) request(partitions []wire.Partition) *kmsg.ListOffsetsRequest {
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID, request.IsolationLevel = -1, int8(q.isolation) // a consumer's replica ID
	for i, p := range partitions {
		if i == 0 || partitions[i-1].Topic != p.Topic {
			request.Topics = append(request.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.Topic})
		}
		t := &request.Topics[len(request.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: p.ID, CurrentLeaderEpoch: Unknown, Timestamp: q.time})
	}
	return request
}
