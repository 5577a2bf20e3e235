package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Bound selects an end of a log.
type Bound int

// The ends of a log.
const (
	LogStart Bound = iota
	LastStable
	HighWatermark
	// LogEnd includes the leader's records that have not been replicated yet.
	LogEnd
)

// The replica ids of a client. A broker reports its log end offset only to the second one.
const consumerID, debuggingID = -1, -2

// Offset is the result for one partition.
type Offset struct {
	Offset int64
	Err    error
}

// Offsets returns an end of each partition, by topic name.
func (c *Client) Offsets(ctx context.Context, bound Bound, topics ...*Topic) map[string][]Offset {
	timestamp, isolation, replica := sarama.OffsetNewest, sarama.ReadUncommitted, int32(consumerID)
	switch bound {
	case LogStart:
		timestamp = sarama.OffsetOldest
	case LogEnd:
		replica = debuggingID
	case LastStable:
		isolation = sarama.ReadCommitted
	}
	results, requests := map[string][]Offset{}, map[string][]kmsg.ListOffsetsRequestTopic{}
	for _, t := range topics {
		results[t.Name] = slices.Repeat([]Offset{{Err: sarama.ErrLeaderNotAvailable}}, len(t.Leaders))
		led := map[string][]kmsg.ListOffsetsRequestTopicPartition{}
		for p, l := range t.Leaders {
			led[l.Address] = append(led[l.Address], kmsg.ListOffsetsRequestTopicPartition{Partition: int32(p), CurrentLeaderEpoch: l.Epoch, Timestamp: timestamp})
		}
		for address, partitions := range led {
			requests[address] = append(requests[address], kmsg.ListOffsetsRequestTopic{Topic: t.Name, Partitions: partitions})
		}
	}
	delete(requests, "")
	eachBroker(requests, func(address string, topics []kmsg.ListOffsetsRequestTopic) {
		response, err := Send[*kmsg.ListOffsetsResponse](ctx, c, address, &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: replica, IsolationLevel: int8(isolation), Topics: topics})
		if err != nil {
			return // the partitions count as having no leader
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if all := results[t.Topic]; p.Partition >= 0 && int(p.Partition) < len(all) {
					all[p.Partition] = Offset{p.Offset, Error(p.ErrorCode, nil)}
				}
			}
		}
	})
	return results
}

// TopicOffsets returns an end of each partition of a topic, with retries.
func (c *Client) TopicOffsets(ctx context.Context, bound Bound, name string) ([]int64, error) {
	return Retry(ctx, func() (offsets []int64, _ error) {
		t, err := c.Topic(ctx, name)
		if err != nil {
			return nil, err
		}
		for p, o := range c.Offsets(ctx, bound, t)[name] {
			if o.Err != nil {
				return nil, fmt.Errorf("list the offsets of %s-%d: %w", name, p, o.Err)
			}
			offsets = append(offsets, o.Offset)
		}
		return offsets, nil
	})
}

// Read is the part of a fetch that concerns one partition.
type Read struct {
	Topic     *Topic
	Partition int32
	Offset    int64
	// Epoch is the leader epoch of the previous offset, or -1.
	Epoch int32

	// Response is valid until the next fetch. It is nil after an error, and if the broker throttles the client.
	Response *kmsg.FetchResponseTopicPartition
	Err      error
}

// Fetcher reads committed records, and reuses its memory. It is not safe for concurrent use.
type Fetcher struct {
	Client  *Client
	buffers map[string]*[]byte
	// Throttle is the pause that the brokers requested in the last fetch.
	Throttle time.Duration
}

// Fetch completes the reads without waiting for new records. Earlier reads have priority for maxBytes, and each broker returns at
// least one batch. Topics are addressed by id, so a recreated one is an error.
func (f *Fetcher) Fetch(ctx context.Context, maxBytes int, reads ...*Read) {
	type work struct {
		reads    []*Read
		throttle time.Duration
	}
	all, buffers := map[string]*work{}, map[string]*[]byte{}
	for _, r := range reads {
		if r.Response, r.Err = nil, nil; !r.Topic.has(r.Partition) || r.Topic.Leaders[r.Partition].Address == "" {
			r.Err = sarama.ErrLeaderNotAvailable
			continue
		}
		address := r.Topic.Leaders[r.Partition].Address
		if all[address] == nil {
			all[address], buffers[address] = new(work), cmp.Or(f.buffers[address], new([]byte))
		}
		all[address].reads = append(all[address].reads, r)
	}
	f.buffers, f.Throttle = buffers, 0
	eachBroker(all, func(address string, w *work) {
		w.throttle = f.fetchFrom(ctx, address, int32(maxBytes/len(all)), w.reads)
	})
	for _, w := range all {
		f.Throttle = max(f.Throttle, w.throttle)
	}
}

func (f *Fetcher) fetchFrom(ctx context.Context, address string, maxBytes int32, reads []*Read) (throttle time.Duration) {
	type key struct {
		topic     [16]byte
		partition int32
	}
	request, byKey := kmsg.NewPtrFetchRequest(), make(map[key]*Read, len(reads))
	request.Version, request.IsolationLevel, request.MaxBytes = 13, int8(sarama.ReadCommitted), maxBytes
	for i, r := range reads {
		if i == 0 || r.Topic != reads[i-1].Topic {
			request.Topics = append(request.Topics, kmsg.FetchRequestTopic{TopicID: r.Topic.id})
		}
		p, t := kmsg.NewFetchRequestTopicPartition(), &request.Topics[len(request.Topics)-1]
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = r.Partition, r.Offset, maxBytes
		p.CurrentLeaderEpoch, p.LastFetchedEpoch = r.Topic.Leaders[r.Partition].Epoch, r.Epoch
		t.Partitions, byKey[key{r.Topic.id, r.Partition}] = append(t.Partitions, p), r
	}
	untyped, err := f.Client.transport.Exchange(ctx, address, request, f.buffers[address])
	response, _ := untyped.(*kmsg.FetchResponse)
	if err == nil {
		err = Error(response.ErrorCode, nil)
	}
	if err != nil {
		for _, r := range reads {
			r.Err = err
		}
		return 0
	}
	for _, t := range response.Topics {
		for i, p := range t.Partitions {
			if r := byKey[key{t.TopicID, p.Partition}]; r != nil {
				if r.Err = Error(p.ErrorCode, nil); r.Err == nil {
					r.Response = &t.Partitions[i]
				}
			}
		}
	}
	return time.Duration(response.ThrottleMillis) * time.Millisecond
}

// FetchOne reads at least one batch of a partition, with retries. It updates the leaders in t if they have changed.
func (f *Fetcher) FetchOne(ctx context.Context, t *Topic, partition int32, offset int64, maxBytes int) (*kmsg.FetchResponseTopicPartition, error) {
	return Retry(ctx, func() (*kmsg.FetchResponseTopicPartition, error) {
		r := &Read{Topic: t, Partition: partition, Offset: offset, Epoch: -1}
		if f.Fetch(ctx, maxBytes, r); r.Response != nil && len(r.Response.RecordBatches) > 0 {
			return r.Response, nil
		}
		if current, err := f.Client.Topic(ctx, t.Name); err == nil {
			t.Leaders = current.Leaders
		}
		return nil, fmt.Errorf("read %s-%d at offset %d: %w", t.Name, partition, offset, cmp.Or(r.Err, error(sarama.ErrOffsetNotAvailable)))
	})
}
