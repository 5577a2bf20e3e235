package cluster

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// TieredTopics returns the sorted names of the topics that use tiered storage.
func (a *Admin) TieredTopics(ctx context.Context) ([]string, error) {
	return query(ctx, a, "listing the tiered topics", func(client sarama.Client, _ sarama.ClusterAdmin) (tiered []string, _ error) {
		if err := refresh(client); err != nil {
			return nil, err
		}
		topics, err := client.Topics()
		if err != nil {
			return nil, err
		}
		err = sarama.ErrOutOfBrokers
		for _, b := range client.Brokers() {
			_ = b.Open(client.Config()) // no-op if already open; a failure surfaces in the request
			if tiered, err = tieredAmong(b, topics); err == nil {
				break
			}
		}
		return slices.Sorted(slices.Values(tiered)), err
	})
}

func tieredAmong(b *sarama.Broker, topics []string) (tiered []string, _ error) {
	results, err := adminapi.TopicSettings(b, topics, kafka.TieredTopicKey)
	for _, r := range results {
		if r.Err != nil && !errors.Is(r.Err, sarama.ErrUnknownTopicOrPartition) { // it was deleted in the meantime
			return nil, r.Err
		}
		if slices.ContainsFunc(r.Settings, func(e *sarama.ConfigEntry) bool { return e.Name == kafka.TieredTopicKey && kafka.IsTrue(e.Value) }) {
			tiered = append(tiered, r.Subject.Name)
		}
	}
	return tiered, err
}
