package exporter

import (
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/provision/kafka/client/rawrequest"
)

// maxTransactionTimeout is the default of transaction.max.timeout.ms. It is assumed while a coordinator does not respond.
const maxTransactionTimeout = 15 * time.Minute

// stall is a last stable offset that has been below the high watermark since a given time.
type stall struct {
	offset int64
	since  time.Time
}

// overdue returns, by topic, how long a last stable offset has stood still beyond the timeouts of its partition's transactions. A
// hanging transaction has no timeout. The brokers' PartitionsWithLateTransactionsCount is no alternative, because it uses record
// timestamps, and so counts any job that reprocesses old events.
func (w *watcher) overdue(now time.Time, alive []*broker, logs map[partition]rawrequest.Log) map[string]time.Duration {
	previous, stalled := w.stalls, map[partition]time.Duration{}
	w.stalls = map[partition]stall{}
	for p, log := range logs {
		if was, known := previous[p]; log.Blocked() && known && was.offset == log.Stable {
			w.stalls[p], stalled[p] = was, now.Sub(was.since)
		} else if log.Blocked() {
			w.stalls[p] = stall{log.Stable, now}
		}
	}
	if len(stalled) == 0 {
		return nil
	}
	timeouts, fallback := w.transactionTimeouts(alive)
	overdue := map[string]time.Duration{}
	for p, duration := range stalled {
		overdue[p.Topic] = max(overdue[p.Topic], duration-max(timeouts[p], fallback))
	}
	return overdue
}

// transactionTimeouts returns the longest timeout of each partition's open transactions, and the timeout to assume for unlisted ones.
func (w *watcher) transactionTimeouts(alive []*broker) (timeouts map[partition]time.Duration, fallback time.Duration) {
	config := *w.config
	config.Version = sarama.V3_0_0_0 // sarama refuses these requests on the usual connections, which have an older version
	responses := queryAll(w, alive, func(b *broker, _ *sarama.Broker) ([]sarama.TransactionState, error) {
		conn, err := kafkaclient.Connect(b.Is, &config)
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		return rawrequest.Transactions(conn, rawrequest.OpenTransactions())
	})
	if len(responses) < len(alive) {
		fallback = maxTransactionTimeout
	}
	timeouts = map[partition]time.Duration{}
	for _, states := range responses {
		for _, s := range states {
			for _, t := range s.Topics {
				for _, id := range t.Partitions {
					p := partition{Topic: t.Topic, ID: id}
					timeouts[p] = max(timeouts[p], s.TransactionTimeout)
				}
			}
		}
	}
	return timeouts, fallback
}
