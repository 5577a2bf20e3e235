package probe

import (
	"errors"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/procedure/receipt"
)

// Request versions that both Kafka 3 and 4 support, and that report the log start offset (KIP-107).
const (
	produceVersion = 3
	fetchVersion   = 5
	// maxFetchBytes limits a fetch response to about ten thousand records.
	maxFetchBytes = 1 << 20
	// fetchWait is how long the broker may wait for records to become available.
	fetchWait = 100 * time.Millisecond
)

// ackWait returns how long the leader waits for its followers. It is shorter than the client's scaled response timeout,
// so that the broker can report a replication timeout before the client gives up.
func (l *lane) ackWait() time.Duration { return l.client.Config().Net.ReadTimeout * 4 / 5 }

// produce writes a record with acks=all and returns its offset.
func (l *lane) produce(number int64) (int64, error) {
	b, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return 0, err
	}
	now := time.Now()
	const noProducerID = -1 // no producer ID, so that retries show up as duplicates
	request := &sarama.ProduceRequest{
		Version: produceVersion, RequiredAcks: sarama.WaitForAll, Timeout: int32(l.ackWait().Milliseconds()),
	}
	request.AddBatch(l.topic, l.id, &sarama.RecordBatch{
		Version: 2, ProducerID: noProducerID, ProducerEpoch: noProducerID, FirstSequence: noProducerID, FirstTimestamp: now, MaxTimestamp: now,
		Records: []*sarama.Record{{Value: strconv.AppendInt(nil, number, 10)}},
	})
	resp, err := b.Produce(request)
	if err != nil {
		return 0, err
	}
	block := resp.GetBlock(l.topic, l.id)
	if block == nil {
		return 0, sarama.ErrIncompleteResponse
	}
	if block.Err != sarama.ErrNoError {
		return 0, block.Err
	}
	return block.Offset, nil
}

// errNotYet is returned while a new leader's high watermark has not reached the last acknowledged record.
var errNotYet = errors.New("the leader's high watermark has not reached the last acknowledged record yet")

// read fetches a checkpoint's unread records [first, end) with one request and registers them in the ledger.
func (l *lane) read(goal receipt.Checkpoint, first, end int64) error {
	block, err := l.fetch(first)
	if errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return l.updateLogStart(first)
	} else if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ledger.Rewound(goal) {
		return nil
	}
	l.ledger.Starts(block.LogStartOffset)
	rawrequest.Walk(block, first, func(at int64, _ *sarama.RecordBatch, r *sarama.Record) bool {
		if at < end {
			// An unparsable value becomes 0, which the ledger ignores.
			number, _ := strconv.ParseInt(string(r.Value), 10, 64)
			l.ledger.Read(at, number)
		}
		return at < end
	})
	if at, _ := l.ledger.Unread(goal); at == first {
		return errNotYet
	}
	return nil
}

// fetch sends one fetch to the leader. It replaces a connection that a restart has broken since the last check, because
// an error would make the gate repeat all its other checks.
func (l *lane) fetch(offset int64) (*sarama.FetchResponseBlock, error) {
	leader, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return nil, err
	}
	request := rawrequest.Fetch{
		Version: fetchVersion, Topic: l.topic, ID: l.id, Offset: offset, MaxBytes: maxFetchBytes, MaxWait: fetchWait,
	}
	if l.reader != nil && l.reader.Addr() == leader.Addr() {
		block, err := request.From(l.reader)
		if _, responded := errors.AsType[sarama.KError](err); err == nil || responded {
			return block, err
		}
	}
	l.closeReader()
	l.reader, err = rawrequest.Connect(l.client.Config(), leader.Addr())
	if err != nil {
		return nil, err
	}
	return request.From(l.reader)
}

func (l *lane) closeReader() {
	if l.reader != nil {
		_ = l.reader.Close() // no request is in flight, so an error is harmless
		l.reader = nil
	}
}

// updateLogStart records the log start offset if it is past the next offset to read.
func (l *lane) updateLogStart(first int64) error {
	oldest, err := l.client.GetOffset(l.topic, l.id, sarama.OffsetOldest)
	if err != nil {
		return err
	}
	if oldest <= first {
		return errNotYet
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ledger.Starts(oldest)
	return nil
}
