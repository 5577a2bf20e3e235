package connection

import (
	"context"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// Demotions returns the demotions according to the first of the brokers that responds. The views of a session omit them.
func (s *Session) Demotions(ctx context.Context, brokers map[int32]string) ([]cluster.Demotion, error) {
	if s.RequireFeature(kafka.DemoteBroker.Needs) != nil {
		return nil, nil
	}
	return QueryAny(ctx, s, brokers, cluster.ReadDemotions)
}
