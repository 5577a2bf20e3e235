package opsconn

import (
	"context"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// Clock calls [cluster.Admin.Clock]. Every decision about the age of a record must use it.
func (s *Session) Clock(ctx context.Context) (cluster.Clock, error) {
	admin, err := s.KafkaAdmin(kafka.VersionOrDefault(s.Cluster.Kafka.Version))
	if err != nil {
		return cluster.Clock{}, err
	}
	defer admin.Close()
	return admin.Clock(ctx)
}
