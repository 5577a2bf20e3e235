package transaction

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// List returns the open transactions of all partitions and coordinators, and with idle also the transactional ids without one. The
// problems describe why the list may be incomplete.
func (c Cluster) List(ctx context.Context, idle bool) (all []Transaction, problems []string) {
	r := c.Open(ctx, c.View.Partitions)
	filter := rawrequest.OpenTransactions()
	if idle {
		filter = sarama.ListTransactionsRequest{}
	}
	listed, _, err := c.coordinated(ctx, filter)
	for _, err := range []error{err, r.Err()} {
		if err != nil {
			problems = append(problems, err.Error())
		}
	}
	all = append([]Transaction{}, r.Transactions...)
	for _, t := range listed {
		if !slices.ContainsFunc(r.Transactions, func(open Transaction) bool { return open.Tracked() && open.ID == t.ID }) {
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b Transaction) int { return cmp.Compare(a.ID, b.ID) })
	return all, problems
}

// Describe returns the state of a transactional id, without first offsets. It queries every broker, because FindCoordinator
// would create the coordinators' topic.
func (c Cluster) Describe(ctx context.Context, id string) (Transaction, error) {
	responses, failed := adminapi.QueryAll(ctx, c.config(ctx), c.View.Brokers, func(_ int32, b *sarama.Broker) (*sarama.DescribeTransactionsResponse, error) {
		return b.DescribeTransactions(&sarama.DescribeTransactionsRequest{TransactionalIDs: []string{id}})
	})
	var err error
	for _, node := range slices.Sorted(maps.Keys(c.View.Brokers)) {
		if err = cmp.Or(err, failed[node]); failed[node] != nil {
			continue
		}
		for _, s := range responses[node].TransactionStates {
			switch s.ErrorCode {
			case sarama.ErrNoError:
				return fromCoordinator(node, s), nil
			case sarama.ErrTransactionalIDNotFound:
				return Transaction{}, fmt.Errorf("transactional id %q does not exist", id)
			case sarama.ErrTransactionalIDAuthorizationFailed:
				return Transaction{}, fmt.Errorf("describe transaction %q: %w", id, adminapi.MissingPermission("that transactional id", "Describe"))
			case sarama.ErrNotCoordinatorForConsumer:
			default:
				err = s.ErrorCode
			}
		}
	}
	if err == nil && len(c.View.Of(stateTopic)) == 0 {
		return Transaction{}, fmt.Errorf("transactional id %q does not exist, or its coordinator is offline", id)
	}
	return Transaction{}, fmt.Errorf("describe transaction %q: %w", id, cmp.Or(err, error(sarama.ErrConsumerCoordinatorNotAvailable)))
}
