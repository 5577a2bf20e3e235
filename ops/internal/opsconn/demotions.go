package opsconn

import (
	"context"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// Demotions returns the demotions according to the first of the brokers that responds.
func (s *Session) Demotions(ctx context.Context, brokers map[int32]string) ([]cluster.Demotion, error) {
	if s.RequireFeature(kafka.DemoteBroker.Needs) != nil {
		return nil, nil
	}
	view, err := s.Read(ctx, cluster.View{}, cluster.Demotions, brokers)
	return view.Demotions, err
}

// Cordons returns the cordons of those brokers that respond.
func (s *Session) Cordons(ctx context.Context, brokers map[int32]string) map[int32]adminapi.Cordon {
	if s.RequireFeature(kafka.CordonedLogDirs) != nil {
		return nil
	}
	cordons, _ := QueryAll(ctx, s, brokers, func(id int32, b *sarama.Broker) (adminapi.Cordon, error) { return adminapi.CordonOf(b, id) })
	return cordons
}
