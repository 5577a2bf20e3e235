package send

import (
	"errors"
	"fmt"

	"github.com/IBM/sarama"
)

// legacyConn is a connection to a broker older than 0.10, which does not support record batches. sarama encodes
// the legacy message sets, which carry values but no timestamps, headers or sequence numbers.
type legacyConn struct {
	partition
	broker *sarama.Broker
}

func (l *legacyConn) produce(b *Batch, callback func(offset int64, err error)) error {
	set := &sarama.MessageSet{Messages: make([]*sarama.MessageBlock, b.Len())}
	for i := range set.Messages {
		set.Messages[i] = &sarama.MessageBlock{Offset: int64(i), Msg: &sarama.Message{Value: b.Value(i)}}
	}
	request := &sarama.ProduceRequest{RequiredAcks: l.acks, Timeout: int32(produceTimeout.Milliseconds())}
	request.AddSet(l.topic, l.id, set)
	err := l.broker.AsyncProduce(request, func(r *sarama.ProduceResponse, err error) { callback(l.outcome(r, err)) })
	if err == nil && l.acks == sarama.NoResponse {
		callback(-1, nil)
	}
	return err
}

func (l *legacyConn) outcome(r *sarama.ProduceResponse, err error) (int64, error) {
	if err != nil {
		return -1, fmt.Errorf("read response from %s: %w", l.broker.Addr(), err)
	}
	block := r.GetBlock(l.topic, l.id)
	switch {
	case block == nil:
		return -1, sarama.ErrIncompleteResponse
	case !errors.Is(block.Err, sarama.ErrNoError):
		return -1, block.Err
	}
	return block.Offset, nil
}

func (l *legacyConn) remembers() int { return 1 }

func (l *legacyConn) producerID() (Identity, error) { return initProducerID(l.broker) }

func (l *legacyConn) close() { _ = l.broker.Close() } // unacknowledged batches are resent
