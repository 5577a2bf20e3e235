package opsconn

import (
	"context"

	"weir/provision/kafka"
	"weir/provision/kafka/data/topics"
)

// ClearLeftovers clears the settings that deleted topics have left on any node; see [topics.Leftovers].
func (s *Session) ClearLeftovers(ctx context.Context, warn func(string)) error {
	if s.Cluster.Kafka == nil {
		return nil
	}
	admin, err := s.KafkaAdmin(kafka.VersionOrDefault(s.Cluster.Kafka.Version))
	if err != nil {
		return err
	}
	defer admin.Close()
	return topics.Leftovers{Admin: admin, Machines: admin.Machines().Sources(), Warn: warn}.Clear(ctx)
}
