package transaction

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// stateTopic holds the coordinators' state. The leader of each partition is the coordinator of the ids that hash to it.
const stateTopic = "__transaction_state"

// coordinated returns the transactions that match filter. If a broker fails, it returns the others together with the error.
// gap is not nil unless every partition of stateTopic was led by a broker for as long as that broker was queried.
func (c Cluster) coordinated(ctx context.Context, filter sarama.ListTransactionsRequest) (found []Transaction, gap, err error) {
	type response struct {
		states        []sarama.TransactionState
		before, after map[int32]int32
	}
	responses, failed := adminapi.QueryAll(ctx, c.config(ctx), c.View.Brokers, func(id int32, b *sarama.Broker) (r response, err error) {
		if r.before, err = c.leaderEpochs(b, id); err != nil {
			return r, err
		}
		if r.states, err = rawrequest.Transactions(b, filter); err != nil {
			return r, err
		}
		r.after, err = c.leaderEpochs(b, id)
		return r, err
	})
	covered := map[int32]bool{}
	for _, id := range slices.Sorted(maps.Keys(c.View.Brokers)) {
		if err == nil && failed[id] != nil {
			err = fmt.Errorf("cannot list the transactions of broker %d: %w", id, failed[id])
		}
		r := responses[id]
		for _, state := range r.states {
			found = append(found, fromCoordinator(id, state))
		}
		for partition, epoch := range r.before {
			if after, leads := r.after[partition]; leads && after == epoch {
				covered[partition] = true
			}
		}
	}
	if n := len(c.View.Of(stateTopic)); n == 0 {
		gap = errors.New("finding all coordinators requires Describe on topic " + stateTopic)
	} else if len(covered) < n {
		gap = fmt.Errorf("%d of the %d partitions of %s have no stable leader", n-len(covered), n, stateTopic)
	}
	return found, gap, err
}

// leaderEpochs returns the leader epochs of the partitions of stateTopic that a broker leads according to its own metadata.
func (c Cluster) leaderEpochs(b *sarama.Broker, id int32) (map[int32]int32, error) {
	if len(c.View.Of(stateTopic)) == 0 { // the brokers would log a denial
		return nil, nil
	}
	response, err := b.GetMetadata(sarama.NewMetadataRequest(c.Access.Version, []string{stateTopic}))
	if err != nil {
		return nil, err
	}
	epochs := map[int32]int32{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.Leader == id {
				epochs[p.ID] = p.LeaderEpoch
			}
		}
	}
	return epochs, nil
}

func fromCoordinator(id int32, s sarama.TransactionState) Transaction {
	t := Transaction{ID: s.TransactionalID, State: s.TransactionState, ProducerID: s.ProducerID, ProducerEpoch: s.ProducerEpoch,
		Coordinator: id, Start: timestamp(s.TransactionStartTime), TimeoutMs: s.TransactionTimeout.Milliseconds(), Partitions: []Partition{}}
	for _, topic := range s.Topics {
		for _, p := range topic.Partitions {
			t.Partitions = append(t.Partitions, Partition{topic.Topic, p, -1})
		}
	}
	slices.SortFunc(t.Partitions, func(a, b Partition) int { return a.Key().Compare(b.Key()) })
	return t
}

func timestamp(ms int64) time.Time {
	if t := time.UnixMilli(ms).UTC(); ms >= 0 && t.Year() <= 9999 { // a producer can choose a time that JSON cannot encode
		return t
	}
	return time.Time{}
}

// checkVisibility returns an error unless the client may describe every transactional id. ListTransactions does not report
// that it has omitted ids, but DescribeTransactions rejects each one. Authorization depends only on the ACL patterns that match
// an id, so it is enough to try one id for each pattern, and one that matches none.
func (c Cluster) checkVisibility(ctx context.Context) error {
	_, err := adminapi.WithConn(ctx, c.config(ctx), c.View.AnyBroker(-1), func(b *sarama.Broker) (any, error) {
		acls, err := b.DescribeAcls(&sarama.DescribeAclsRequest{Version: 1, AclFilter: sarama.AclFilter{ResourceType: sarama.AclResourceTransactionalID,
			ResourcePatternTypeFilter: sarama.AclPatternAny, Operation: sarama.AclOperationAny, PermissionType: sarama.AclPermissionAny}})
		denied := errors.New("ruling out a hidden transactional id requires Describe on the cluster and on all transactional ids")
		switch {
		case err != nil:
			return nil, err
		case acls.Err == sarama.ErrSecurityDisabled:
			return nil, nil
		case acls.Err == sarama.ErrClusterAuthorizationFailed:
			return nil, denied
		case acls.Err != sarama.ErrNoError:
			return nil, acls.Err
		}
		unused := rand.Text()
		ids := []string{unused}
		for _, r := range acls.ResourceAcls {
			if ids = append(ids, r.ResourceName); r.ResourcePatternType == sarama.AclPatternPrefixed {
				ids = append(ids, r.ResourceName+unused)
			}
		}
		response, err := b.DescribeTransactions(&sarama.DescribeTransactionsRequest{TransactionalIDs: ids})
		if err == nil && slices.ContainsFunc(response.TransactionStates, func(s sarama.TransactionState) bool {
			return s.ErrorCode == sarama.ErrTransactionalIDAuthorizationFailed
		}) {
			err = denied
		}
		return nil, err
	})
	return err
}
