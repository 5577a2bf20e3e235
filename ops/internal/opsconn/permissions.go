package opsconn

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/appclient"
)

// IsDenied reports whether err is Kafka's response to a request that the ACLs do not allow.
func IsDenied(err error) bool {
	return slices.ContainsFunc([]sarama.KError{
		sarama.ErrTopicAuthorizationFailed, sarama.ErrGroupAuthorizationFailed, sarama.ErrClusterAuthorizationFailed, sarama.ErrTransactionalIDAuthorizationFailed,
	}, func(code sarama.KError) bool { return errors.Is(err, code) })
}

// RequireOnTopic calls [appclient.RequireOnTopic] in a client's session. In any other session, it sends no request.
func (s *Session) RequireOnTopic(ctx context.Context, topic string, operations ...string) error {
	if !s.IsClient() {
		return nil
	}
	return appclient.RequireOnTopic(ctx, s.Access(), s.Bootstrap(), topic, operations...)
}

// HasAllOnCluster reports whether a client may perform every operation that Kafka lists for the cluster. The list never has
// Delete, which Kafka's tools grant on the cluster only as part of All.
func (s *Session) HasAllOnCluster(ctx context.Context) bool {
	resp, err := QueryAny(ctx, s, s.BrokerAddresses(), func(b *sarama.Broker) (*sarama.DescribeClusterResponse, error) {
		return b.DescribeCluster(&sarama.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true})
	})
	listed := []string{"Create", "Alter", access.Describe, "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"}
	return err == nil && !slices.ContainsFunc(listed, func(operation string) bool { return !appclient.Includes(resp.ClusterAuthorizedOperations, operation) })
}
