package lag

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/data/logcompare"
	"weir/provision/remote/timeout"
)

const (
	// leaderTimeout limits the retries of a request, and allows for a leader election.
	leaderTimeout = 30 * time.Second
	// decodedBytes is the intended memory for one decoded response, in which a record takes recordBytes in addition
	// to its content. The fetch size adapts to it, because the compression ratio is unknown.
	decodedBytes, recordBytes = 4 << 20, 200
)

// Log reads a partition for a comparison.
type Log struct {
	client sarama.Client
	p      Partition
	seed   maphash.Seed
	size   atomic.Int32
}

// NewLog returns a partition's log. Logs can be compared only if they have the same seed.
func NewLog(client sarama.Client, p Partition, seed maphash.Seed) *Log {
	l := &Log{client: client, p: p, seed: seed}
	l.size.Store(peekBytes)
	return l
}

// retry repeats a request that may have failed because the partition's leader changed.
func (l *Log) retry(ctx context.Context, request func() error) error {
	err := rollout.Wait(ctx, timeout.Scaled(ctx, leaderTimeout), func(context.Context) error {
		err := request()
		if errors.Is(err, sarama.ErrOffsetOutOfRange) || errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			return backoff.Permanent(err)
		} else if err != nil {
			_ = l.client.RefreshMetadata(l.p.Topic) // the next attempt reports any error
		}
		return err
	}, nil)
	if err != nil {
		return fmt.Errorf("read partition %s: %w", l.p, err)
	}
	return nil
}

// Read implements [logcompare.Log].
func (l *Log) Read(ctx context.Context, from, until int64) (records []logcompare.Record, next int64, err error) {
	var block *sarama.FetchResponseBlock
	size, decoded := l.size.Load(), int64(1)
	if err := l.retry(ctx, func() (err error) { block, err = fetch(l.client, l.p, from, size); return err }); err != nil {
		return nil, 0, err
	}
	count := 0
	for _, set := range block.RecordsSet {
		if set.RecordBatch != nil {
			count += len(set.RecordBatch.Records)
		}
	}
	records = make([]logcompare.Record, 0, count)
	next, _ = rawrequest.Walk(block, from, func(offset int64, batch *sarama.RecordBatch, r *sarama.Record) bool {
		if offset < until {
			records = append(records, l.summarize(offset, batch, r))
			decoded += int64(records[len(records)-1].Size) + recordBytes
		}
		return offset < until
	})
	if next == from {
		return nil, 0, fmt.Errorf("partition %s has no readable record at offset %d", l.p, from)
	}
	l.size.Store(int32(max(peekBytes, min(int64(size)*decodedBytes/decoded, 4*int64(size), 2*readBytes))))
	return records, next, nil
}

func (l *Log) summarize(offset int64, batch *sarama.RecordBatch, r *sarama.Record) logcompare.Record {
	at := batch.FirstTimestamp.Add(r.TimestampDelta)
	if batch.LogAppendTime {
		at = batch.MaxTimestamp
	}
	s := logcompare.Record{Offset: offset, Time: at.UnixMilli(), Tombstone: r.Value == nil, AppendTime: batch.LogAppendTime}
	if batch.IsTransactional {
		s.Producer = batch.ProducerID + 1 // ids start at 0
	}
	add := func(part []byte) {
		const oddMultiplier = 0x9e3779b97f4a7c15
		if s.Content = s.Content*oddMultiplier + 1; part != nil { // null differs from empty
			s.Content, s.Size = s.Content^maphash.Bytes(l.seed, part), s.Size+int32(len(part))
		}
	}
	add(r.Key)
	s.Key = s.Content
	add(r.Value)
	for _, h := range r.Headers {
		add(h.Key)
		add(h.Value)
	}
	return s
}

// OffsetAt implements [logcompare.Log].
func (l *Log) OffsetAt(ctx context.Context, time int64) (offset int64, _ error) {
	err := l.retry(ctx, func() error {
		leader, err := l.client.Leader(l.p.Topic, l.p.ID)
		if err != nil {
			return err
		}
		found, failed, err := rawrequest.Offsets(leader, &sarama.OffsetRequest{Version: 2, IsolationLevel: sarama.ReadCommitted}, []Partition{l.p}, time)
		if err != nil {
			return fmt.Errorf("list offsets on %s: %w", leader.Addr(), err)
		}
		offset = found[l.p]
		return rawrequest.JoinErrors(failed)
	})
	return offset, err
}

// End implements [logcompare.Log].
func (l *Log) End(ctx context.Context) (int64, error) { return l.OffsetAt(ctx, sarama.OffsetNewest) }

// Size returns the bytes on the leader's disk, to which retention.bytes applies.
func (l *Log) Size(ctx context.Context) (size int64, _ error) {
	err := l.retry(ctx, func() error {
		leader, err := l.client.Leader(l.p.Topic, l.p.ID)
		if err != nil {
			return err
		}
		disk, err := adminapi.ReadDisk(leader, l.p)
		size = disk.Partitions[l.p].Bytes
		return err
	})
	return size, err
}
