package rawrequest

import "github.com/IBM/sarama"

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
		case sarama.ErrTransactionalIDNotFound: // it has expired since it was listed
		default:
			return nil, t.ErrorCode
		}
	}
	return found, nil
}
