package doctor

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// InternalTopics records advice for each internal topic that Kafka cannot create, because it would need more brokers.
func (r *Report) InternalTopics(ctx context.Context, s *opsconn.Session, found status.Status) {
	if found.Kafka == nil || s.RequireFeature(kafka.IncrementalConfig) != nil || r.failed("cluster", "brokers", "id") {
		return
	}
	ctx, cancel := timeout.Limit(ctx, clusterTimeout)
	defer cancel()
	settings, _ := adminapi.QueryAll(ctx, s.Config(), s.BrokerAddresses(), func(id int32, b *sarama.Broker) ([]*sarama.ConfigEntry, error) {
		return adminapi.SettingsOf(b, adminapi.OneBroker(id)) // other checks report a broker that does not respond
	})
	highest := map[string]int{}
	for _, entries := range settings {
		for _, e := range entries {
			n, _ := strconv.Atoi(e.Value)
			highest[e.Name] = max(highest[e.Name], n)
		}
	}
	r.uncreatableTopics(highest, len(s.Cluster.Kafka.Brokers), found.Topics)
}

func (r *Report) uncreatableTopics(settings map[string]int, brokers int, existing []status.Topic) {
	for _, t := range []struct{ name, key, users string }{
		{"__consumer_offsets", "offsets.topic.replication.factor", "consumer groups"},
		{"__transaction_state", "transaction.state.log.replication.factor", "transactions"},
		{"__share_group_state", kafka.ShareFactorKey, "share groups"},
	} {
		if settings[t.key] > brokers && !slices.ContainsFunc(existing, func(other status.Topic) bool { return other.Name == t.name }) {
			r.Advise("cluster", "settings",
				fmt.Sprintf("%s do not work: Kafka cannot create %s on %s, because %s is %d", t.users, t.name, phrase.Count(brokers, "broker"), t.key, settings[t.key]),
				"remove that setting from kafka.config if it is there, and run `ops up`; if that restarts no broker, run `ops roll`")
		}
	}
}
