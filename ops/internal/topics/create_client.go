package topics

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// createWithConfigs is the first CreateTopics version whose response has the topic's settings (KIP-525, 2.4).
const createWithConfigs = 5

// inheritedMinISR checks that a client may create a topic, and returns the brokers' min.insync.replicas, or 0 if it is unknown.
// A validate-only request reports that setting without any permission on the cluster.
func (a commands) inheritedMinISR(ctx context.Context, s *opsconn.Session, v cluster.View, t kafka.Topic) (int, error) {
	if err := s.RequireOnTopic(ctx, t.Name); err != nil { // to wait for the replicas
		return 0, err
	}
	_, address, _ := s.ControllerEndpoint(v)
	resp, err := adminapi.Call[*kmsg.CreateTopicsResponse](ctx, s.Access(), address, &kmsg.CreateTopicsRequest{
		Version: createWithConfigs, ValidateOnly: true, TimeoutMillis: int32(topicTimeout.Milliseconds()),
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor}},
	})
	if err != nil {
		return 0, fmt.Errorf("validate topic %s: %w", t.Name, err)
	}
	if len(v.Of(t.Name)) > 0 {
		return 0, topicExists(t.Name)
	}
	for _, result := range resp.Topics { // the real request reports any other error, which the topic's settings may avoid
		if opsconn.IsDenied(adminapi.ResponseError(result.ErrorCode, nil)) {
			return 0, adminapi.MissingPermission("topic "+t.Name, "Create")
		}
		for _, c := range result.Configs {
			if c.Name == kafka.MinISRKey && c.Value != nil {
				return strconv.Atoi(*c.Value)
			}
		}
	}
	a.Console.Note("cannot check whether the topic accepts writes while a broker is down; that requires DescribeConfigs on topic " + t.Name)
	return 0, nil
}
