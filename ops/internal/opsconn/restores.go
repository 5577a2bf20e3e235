package opsconn

import (
	"context"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// DrillTopicPrefix starts the names of the temporary topics of ops backup drill. Backups and mirrors skip them, like all internal topics.
const DrillTopicPrefix = "__weir-drill-"

// Restoring returns the topics, among the given ones, that have an unfinished restore according to the broker at address.
// A drill does not count.
func (s *Session) Restoring(ctx context.Context, address string, topics []string) ([]string, error) {
	if len(topics) == 0 || s.RequireFeature(kafka.AdminProtocol) != nil {
		return nil, nil
	}
	return Query(ctx, s, address, func(b *sarama.Broker) (restoring []string, _ error) {
		marked, err := withRestoreMarker(b, topics)
		if err != nil {
			return nil, err
		}
		overrides, err := adminapi.TopicOverrides(b, marked...)
		for i, config := range overrides {
			if (kafka.Topic{Config: config}).Restoring() && !strings.HasPrefix(marked[i], DrillTopicPrefix) {
				restoring = append(restoring, marked[i])
			}
		}
		return restoring, err
	})
}

// withRestoreMarker reads a single setting, which keeps the response small with thousands of topics.
func withRestoreMarker(b *sarama.Broker, topics []string) (marked []string, _ error) {
	results, err := adminapi.TopicSettings(b, topics, kafka.RestoreMarker)
	for _, r := range results {
		if slices.ContainsFunc(r.Settings, func(e *sarama.ConfigEntry) bool { return e.Value == kafka.RestoreSettings[kafka.RestoreMarker] }) {
			marked = append(marked, r.Subject.Name)
		}
	}
	return marked, err
}
