package reassign

import (
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
)

// Leftover returns the throttles of all brokers and topics, whoever set them, except for those that the stack file
// declares and a rebuild's throttles. If no replica moves, they are left over, for example by kafka-reassign-partitions.sh without --verify, and slow
// every replica that catches up. Cordons are not included, because an operator may have set them on purpose.
func Leftover(ctx context.Context, s *Session) ([]Throttle, error) {
	view, err := s.View(ctx)
	if err != nil {
		return nil, err
	}
	all := []Throttle{}
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		var group []Throttle
		for _, name := range adminapi.BrokerThrottles {
			group = append(group, Throttle{Broker: id, Name: name})
		}
		values, err := throttle.Read(ctx, s, group)
		if err != nil {
			return nil, err
		}
		for _, t := range group {
			if t.Value = values.Of(t); t.Value != "" {
				all = append(all, t)
			}
		}
	}
	shared, err := queryAny(ctx, s, view.Brokers, func(b *sarama.Broker) ([]Throttle, error) { return sharedThrottles(b, view) })
	return append(all, slices.DeleteFunc(shared, func(t Throttle) bool { return declared(s.Cluster, t) })...), err
}

// sharedThrottles fetches the throttles of all topics and the cluster-wide rates in one request. It omits a rebuild's throttles.
func sharedThrottles(b *sarama.Broker, view cluster.View) (all []Throttle, err error) {
	var queries []adminapi.ConfigQuery
	for _, name := range view.TopicNames() {
		queries = append(queries, adminapi.ConfigQuery{Subject: adminapi.Topic(name), Names: adminapi.TopicThrottles})
	}
	responses, err := adminapi.Settings(b, append(queries, adminapi.ConfigQuery{Subject: adminapi.AllBrokers()})...)
	rebuilding := false
	for _, a := range responses {
		rebuilding = rebuilding || slices.ContainsFunc(cluster.DemotionsOf(a.Records), func(d cluster.Demotion) bool { return d.Kind == cluster.Rebuild })
		values, t := a.Overrides(), Throttle{Topic: a.Subject.Name}
		if a.Subject == adminapi.AllBrokers() {
			t.Broker = throttle.AllBrokers
		}
		for _, t.Name = range slices.Concat(adminapi.TopicThrottles, adminapi.BrokerThrottles) {
			rest, rebuild := adminapi.SplitReplicas(values[t.Name])
			rebuilding = rebuilding || rebuild != ""
			if t.Value = rest; rest != "" && (!rebuilding || t.Name != adminapi.FollowerRate) {
				all = append(all, t)
			}
		}
	}
	return all, err
}

// Remove removes the given throttles, unless their values have changed since they were read.
func Remove(ctx context.Context, s *Session, all []Throttle) error {
	_, err := throttle.Remove(ctx, s, all)
	return err
}
