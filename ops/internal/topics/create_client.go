package topics

import (
	"context"
	"fmt"
	"strconv"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// createWithConfigs is the first CreateTopics version whose response has the topic's settings (KIP-525, 2.4).
const createWithConfigs = 5

// inheritedMinISR checks that a client may create a topic, and returns the brokers' min.insync.replicas, or 0 if it is unknown.
// A validate-only request reports that setting without any permission on the cluster.
func (a commands) inheritedMinISR(ctx context.Context, s *opsconn.Session, v cluster.View, t kafka.Topic) (int, error) {
	if err := s.RequireOnTopic(ctx, t.Name); err != nil { // to wait for the replicas
		return 0, err
	}
	result, err := validateCreation(ctx, s, v, t)
	if err != nil {
		return 0, err
	}
	if len(v.Of(t.Name)) > 0 {
		return 0, topicExists(t.Name)
	}
	// The real request reports any other error, which the topic's settings may avoid.
	if opsconn.IsDenied(adminapi.ResponseError(result.ErrorCode, nil)) {
		return 0, adminapi.MissingPermission("topic "+t.Name, "Create")
	}
	for _, c := range result.Configs {
		if c.Name == kafka.MinISRKey && c.Value != nil {
			return strconv.Atoi(*c.Value)
		}
	}
	a.Console.Note("cannot check whether the topic accepts writes while a broker is down; that requires DescribeConfigs on topic " + t.Name)
	return 0, nil
}

// clusterDefault is the replication factor that selects the brokers' default.replication.factor.
const clusterDefault = -1

// checkAllBrokersFound refuses a topic that has one replica on each known broker, if the cluster has or expects more
// brokers. The metadata omits stopped brokers, but a KRaft controller still accepts replicas on them.
func (a commands) checkAllBrokersFound(ctx context.Context, s *opsconn.Session, v cluster.View, t kafka.Topic) error {
	found := t.ReplicationFactor
	t.ReplicationFactor = found + 1
	withMore, err := validateCreation(ctx, s, v, t)
	if err != nil {
		return err
	}
	t.ReplicationFactor = clusterDefault
	withDefault, err := validateCreation(ctx, s, v, t)
	if err != nil {
		return err
	}
	only := "found only " + phrase.Count(int(found), "broker")
	switch {
	case sarama.KError(withMore.ErrorCode) == sarama.ErrNoError:
		err = fmt.Errorf("%s, but the cluster has more", only)
	case sarama.KError(withDefault.ErrorCode) == sarama.ErrInvalidReplicationFactor:
		err = fmt.Errorf("%s, and the cluster cannot meet its default replication factor", only)
	default:
		a.Console.Warn(only + "; if others are down, set --replication-factor")
		return nil
	}
	return exit.Usage(hint.Wrap(err, "wait until all brokers are running, or add --replication-factor %d", found))
}

// validateCreation returns the controller's response to a validate-only request for the topic, without its settings.
func validateCreation(
	ctx context.Context, s *opsconn.Session, v cluster.View, t kafka.Topic,
) (none kmsg.CreateTopicsResponseTopic, _ error) {
	_, address, _ := s.ControllerEndpoint(v)
	resp, err := adminapi.Call[*kmsg.CreateTopicsResponse](ctx, s.Access(), address, &kmsg.CreateTopicsRequest{
		Version: createWithConfigs, ValidateOnly: true, TimeoutMillis: int32(topicTimeout.Milliseconds()),
		Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor},
		},
	})
	if err == nil && len(resp.Topics) != 1 {
		err = sarama.ErrIncompleteResponse
	}
	if err != nil {
		return none, fmt.Errorf("validate topic %s: %w", t.Name, err)
	}
	return resp.Topics[0], nil
}
