package opsconn

import (
	"context"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/rebuild"
)

// Rebuilds returns the unfinished rebuilds according to the broker at address. topics must list all topics.
func (s *Session) Rebuilds(ctx context.Context, address string, topics []string) (procedure.Rebuilds, error) {
	if s.RequireFeature(kafka.IncrementalConfig) != nil {
		return procedure.Rebuilds{}, nil
	}
	return Query(ctx, s, address, func(b *sarama.Broker) (procedure.Rebuilds, error) { return rebuild.Query(b, topics) })
}
