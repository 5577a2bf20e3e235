package reassign

import (
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/provision/broker"
	"weir/provision/kafka/cluster"
)

// Leftover returns the throttles of all brokers and topics, whoever set them, except for those that the stack file
// declares. If no replica moves, they are left over, for example by kafka-reassign-partitions.sh without --verify, and slow
// every replica that catches up. Cordons are not included, because an operator may have set them on purpose.
func Leftover(ctx context.Context, s *connection.Session) ([]Throttle, error) {
	view, err := s.View(ctx)
	if err != nil {
		return nil, err
	}
	all := []Throttle{}
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		var group []Throttle
		for _, name := range broker.BrokerThrottles {
			group = append(group, Throttle{Broker: id, Name: name})
		}
		configs, err := currentValues(ctx, s, group)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(configs)) {
			all = append(all, Throttle{Broker: id, Name: name, Value: configs[name]})
		}
	}
	ofTopics, err := connection.QueryAny(ctx, s, view.Brokers, func(b *sarama.Broker) ([]Throttle, error) { return topicThrottles(b, view) })
	return append(all, slices.DeleteFunc(ofTopics, func(t Throttle) bool { return declared(s.Cluster, t) })...), err
}

// topicThrottles fetches the throttles of all topics in one request.
func topicThrottles(b *sarama.Broker, view cluster.View) (all []Throttle, err error) {
	responses, err := broker.TopicSettings(b, view.TopicNames(), broker.TopicThrottles...)
	for _, a := range responses {
		for _, c := range a.Settings {
			if c.Source == sarama.SourceTopic && c.Value != "" {
				all = append(all, Throttle{Topic: a.Subject.Name, Name: c.Name, Value: c.Value})
			}
		}
	}
	return all, err
}

// Remove removes the given throttles, unless their values have changed since they were read.
func Remove(ctx context.Context, s *connection.Session, all []Throttle) error {
	_, err := remove(ctx, s, all)
	return err
}
