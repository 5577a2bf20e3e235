package wire

import (
	"maps"

	"github.com/IBM/sarama"
)

// Stable holds the offsets up to which consumers can read a partition.
type Stable struct {
	// LastStable is the limit for read_committed consumers, and HighWatermark the limit for all others.
	LastStable, HighWatermark int64
}

// Blocked reports whether an open transaction hides records from read_committed consumers.
func (s Stable) Blocked() bool { return s.LastStable < s.HighWatermark }

// StableOffsets is like [Offsets] for both limits. It requests the high watermarks first, so that records that arrive
// between the two requests do not look like an open transaction.
func StableOffsets(leader *sarama.Broker, version sarama.KafkaVersion, partitions []Partition) (map[Partition]Stable, map[Partition]error, error) {
	ends, failed, err := Offsets(leader, sarama.NewOffsetRequest(version), partitions, sarama.OffsetNewest)
	if err != nil {
		return nil, nil, err
	}
	request := sarama.NewOffsetRequest(version)
	request.IsolationLevel = sarama.ReadCommitted
	stable, alsoFailed, err := Offsets(leader, request, partitions, sarama.OffsetNewest)
	maps.Copy(failed, alsoFailed)
	found := map[Partition]Stable{}
	for p, offset := range stable {
		if end, known := ends[p]; known {
			found[p] = Stable{min(offset, end), end}
		}
	}
	return found, failed, err
}

// OpenTransactions returns a filter for the transactions that have started and are not complete.
func OpenTransactions() sarama.ListTransactionsRequest {
	return sarama.ListTransactionsRequest{StateFilters: []string{
		sarama.TransactionStateOngoing, sarama.TransactionStatePrepareCommit, sarama.TransactionStatePrepareAbort, sarama.TransactionStatePrepareEpochFence,
	}}
}

// Transactions describes the transactional ids that a broker coordinates and that match filter (KIP-664, Kafka 3.0). Kafka
// silently omits the ids and topics that the client may not describe.
func Transactions(coordinator *sarama.Broker, filter sarama.ListTransactionsRequest) (found []sarama.TransactionState, _ error) {
	filter.DurationFilter = -1 // none
	list, err := coordinator.ListTransactions(&filter)
	if err != nil {
		return nil, err
	}
	if list.ErrorCode != sarama.ErrNoError {
		return nil, list.ErrorCode
	}
	if len(list.TransactionStates) == 0 {
		return nil, nil
	}
	request := &sarama.DescribeTransactionsRequest{}
	for _, t := range list.TransactionStates {
		request.TransactionalIDs = append(request.TransactionalIDs, t.TransactionalID)
	}
	response, err := coordinator.DescribeTransactions(request)
	if err != nil {
		return nil, err
	}
	for _, t := range response.TransactionStates {
		switch t.ErrorCode {
		case sarama.ErrNoError:
			found = append(found, t)
		case ErrTransactionalIDNotFound: // it has expired since it was listed
		default:
			return nil, t.ErrorCode
		}
	}
	return found, nil
}

// ErrTransactionalIDNotFound is an error code for which sarama has no name.
const ErrTransactionalIDNotFound sarama.KError = 105
