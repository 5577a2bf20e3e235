package probe

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/IBM/sarama"
)

// The requests that Kafka 3 and 4 both understand, and that tell a log's first offset
// (KIP-107).
const (
	produceVersion = 3
	fetchVersion   = 5
	// mostFetched bounds an answer, in bytes: some ten thousand records.
	maxFetchBytes = 1 << 20
	// fetchWait is the time that a broker waits for records that are not readable yet.
	fetchWait = 100 * time.Millisecond
	// ackWait is the time that a broker waits for the other replicas. It is shorter than
	// answerTimeout, so that the broker can report in time that they did not answer.
	ackWait = responseTimeout * 4 / 5
)

// produce writes a record, acknowledged by all replicas in sync, and returns its offset.
func (l *lane) produce(number int64) (int64, error) {
	b, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return 0, err
	}
	now := time.Now()
	const noProducerID = -1 // no producer id: a send that is repeated is to be seen
	request := &sarama.ProduceRequest{Version: produceVersion, RequiredAcks: sarama.WaitForAll, Timeout: int32(ackWait.Milliseconds())}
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

// errNotYet is the state of a new leader until the others have what it has.
var errNotYet = errors.New("its leader does not give the last records out yet")

// read notes records from the first offset until before the end, as many as one answer has.
func (l *lane) read(ctx context.Context, first, end int64) error {
	b, err := l.client.Leader(l.topic, l.id)
	if err != nil {
		return err
	}
	request := &sarama.FetchRequest{Version: fetchVersion, MaxWaitTime: int32(fetchWait.Milliseconds()), MinBytes: 1, MaxBytes: maxFetchBytes}
	request.AddBlock(l.topic, l.id, first, maxFetchBytes, -1)
	resp, err := b.Fetch(request)
	if err != nil {
		return err
	}
	block := resp.GetBlock(l.topic, l.id)
	switch {
	case block == nil:
		return sarama.ErrIncompleteResponse
	case errors.Is(block.Err, sarama.ErrOffsetOutOfRange):
		return l.updateLogStart(first)
	case block.Err != sarama.ErrNoError:
		return block.Err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, _ := l.ledger.Unread(); at != first { // all is to be read again, as a send has failed
		return nil
	}
	l.ledger.Starts(block.LogStartOffset)
	for _, set := range block.RecordsSet {
		if set.RecordBatch == nil {
			continue
		}
		for _, r := range set.RecordBatch.Records {
			if at := set.RecordBatch.FirstOffset + r.OffsetDelta; first <= at && at < end {
				number, _ := strconv.ParseInt(string(r.Value), 10, 64) // 0 is nobody's
				l.ledger.Read(at, number)
			}
		}
	}
	if at, _ := l.ledger.Unread(); at == first {
		return errNotYet
	}
	return nil
}

// begins notes the log's first offset, where it is higher than the next one to be read.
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
