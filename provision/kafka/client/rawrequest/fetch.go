package rawrequest

import (
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// Fetch is a Fetch request for one partition, without a session (KIP-227).
type Fetch struct {
	Version int16
	Topic   string
	ID      int32
	Offset  int64
	// MaxBytes limits the response, except for its first batch.
	MaxBytes int32
	// MaxWait is how long the broker may wait for a record.
	MaxWait   time.Duration
	Isolation sarama.IsolationLevel
}

// From sends the request. An error code of the partition is returned as a sarama.KError.
func (f Fetch) From(b *sarama.Broker) (*sarama.FetchResponseBlock, error) {
	const none = -1
	request := &sarama.FetchRequest{
		Version: f.Version, MaxWaitTime: int32(f.MaxWait.Milliseconds()), MinBytes: 1, MaxBytes: f.MaxBytes, Isolation: f.Isolation, SessionEpoch: none,
	}
	request.AddBlock(f.Topic, f.ID, f.Offset, f.MaxBytes, none)
	response, err := b.Fetch(request)
	if err != nil {
		return nil, err
	}
	switch block := response.GetBlock(f.Topic, f.ID); {
	case response.ErrorCode != 0:
		return nil, sarama.KError(response.ErrorCode)
	case block != nil && block.Err != sarama.ErrNoError:
		return nil, block.Err
	case block == nil, response.ThrottleTime > 0 && len(block.RecordsSet) == 0: // a throttled response proves nothing about the log
		return nil, sarama.ErrIncompleteResponse
	default:
		return block, nil
	}
}

// Visitor receives a record with its offset and its batch, and returns false to stop.
type Visitor func(int64, *sarama.RecordBatch, *sarama.Record) bool

// Walk visits the records at or after position, except transaction markers and the aborted records that a read_committed
// fetch reports. It returns the offset of the record for which visit returned false, or otherwise the offset after the
// block. It also stops at a message format older than Kafka 0.11.
func Walk(block *sarama.FetchResponseBlock, position int64, visit Visitor) (offset int64, stopped bool) {
	// pending holds the aborted transactions whose markers have not been passed yet.
	pending := slices.Clone(block.AbortedTransactions)
	for _, records := range block.RecordsSet {
		batch := records.RecordBatch
		if batch == nil { // the old message format has no transactions
			return position, true
		}
		if batch.PartialTrailingRecord {
			break
		}
		covers := func(t *sarama.AbortedTransaction) bool {
			return t.ProducerID == batch.ProducerID && t.FirstOffset <= batch.LastOffset()
		}
		if batch.Control {
			pending = slices.DeleteFunc(pending, covers)
		} else if !batch.IsTransactional || !slices.ContainsFunc(pending, covers) {
			for _, record := range batch.Records {
				if offset = batch.FirstOffset + record.OffsetDelta; offset >= position && !visit(offset, batch, record) {
					return offset, true
				}
			}
		}
		position = max(position, batch.LastOffset()+1)
	}
	return position, false
}
