package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/transaction"
)

// longTransaction is the default transaction.timeout.ms. It is also the grace after a timeout, which coordinators check every 10 s.
const longTransaction = time.Minute

// Transactions records a problem for each transaction that is hanging or has exceeded its timeout, and advice for other long ones.
func (r *Report) Transactions(ctx context.Context, s *opsconn.Session, k *status.Kafka, now time.Time) {
	if k == nil || !slices.ContainsFunc(k.Brokers, func(b status.Broker) bool { return b.Answers }) || s.RequireFeature(kafka.Transactions) != nil {
		return // an earlier check has reported unreachable brokers
	}
	view, err := s.View(ctx)
	if err != nil {
		r.Skip("cluster", "transactions", err.Error())
		return
	}
	r.openTransactions(transaction.Cluster{Access: s.Access(), View: view}.Open(ctx, view.With(func(p cluster.Partition) bool { return !p.Offline() && !p.OfReceipt() })), now)
}

func (r *Report) openTransactions(open transaction.Report, now time.Time) {
	if err := open.Err(); err != nil {
		r.Skip("cluster", "transactions", err.Error())
	}
	for _, t := range open.Transactions {
		blocks := fmt.Sprintf("%s blocks read_committed consumers of %s", t, t.Blocked())
		describe := "see `ops transaction describe " + t.Selector() + "` (docs/runbooks.md#a-transaction-blocks-consumers)"
		switch age := t.Age(now); {
		case t.State == transaction.Unknown:
			r.Advise("cluster", "transactions", blocks+", and may be hanging: "+t.Reason, describe)
		case t.State == transaction.Hanging:
			r.add("cluster", "transactions", Bad, blocks+", and is hanging, so it never times out", describe)
		case age > t.Timeout()+longTransaction:
			r.add("cluster", "transactions", Bad, fmt.Sprintf("%s, and is still %s after %s, despite its timeout of %s", blocks, t.State, age, t.Timeout()), describe)
		case age > longTransaction:
			r.Advise("cluster", "transactions", fmt.Sprintf("%s, and has been open for %s; it times out after %s", blocks, age, t.Timeout()), describe)
		}
	}
}
