package opsconn

import (
	"context"
	"errors"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
)

// IsDenied reports whether err is Kafka's response to a request that the ACLs do not allow.
func IsDenied(err error) bool {
	return slices.ContainsFunc([]sarama.KError{
		sarama.ErrTopicAuthorizationFailed, sarama.ErrGroupAuthorizationFailed, sarama.ErrClusterAuthorizationFailed, sarama.ErrTransactionalIDAuthorizationFailed,
	}, func(code sarama.KError) bool { return errors.Is(err, code) })
}

// RequireOnTopic returns [adminapi.MissingPermission] unless a client may describe a topic and perform the operations on it, so that a
// command fails before its prompt or its first step. The topic need not exist. In any other session, it sends no request.
func (s *Session) RequireOnTopic(ctx context.Context, topic string, operations ...string) error {
	if !s.IsClient() {
		return nil
	}
	request := sarama.NewMetadataRequest(s.Config().Version, []string{topic})
	request.IncludeTopicAuthorizedOperations = true // KIP-430
	resp, err := QueryAny(ctx, s, s.BrokerAddresses(), func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		own := *request // sarama sets the version
		return b.GetMetadata(&own)
	})
	if err != nil || len(resp.Topics) != 1 {
		return err
	}
	allowed, hidden := resp.Topics[0].TopicAuthorizedOperations, IsDenied(resp.Topics[0].Err)
	missing := slices.DeleteFunc(slices.Clone(operations), func(operation string) bool {
		return !hidden && (allowed <= 0 || includes(allowed, operation)) // a broker need not report them
	})
	implies := func(operation string) bool {
		return slices.Contains([]string{access.Read, access.Write, "Delete", "Alter"}, operation)
	}
	if hidden && !slices.ContainsFunc(missing, implies) {
		missing = append(missing, access.Describe)
	}
	if len(missing) > 0 {
		return adminapi.MissingPermission("topic "+topic, missing...)
	}
	return nil
}

// HasAllOnCluster reports whether a client may perform every operation that Kafka lists for the cluster. The list never has
// Delete, which Kafka's tools grant on the cluster only as part of All.
func (s *Session) HasAllOnCluster(ctx context.Context) bool {
	resp, err := QueryAny(ctx, s, s.BrokerAddresses(), func(b *sarama.Broker) (*sarama.DescribeClusterResponse, error) {
		return b.DescribeCluster(&sarama.DescribeClusterRequest{IncludeClusterAuthorizedOperations: true})
	})
	listed := []string{"Create", "Alter", access.Describe, "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite"}
	return err == nil && !slices.ContainsFunc(listed, func(operation string) bool { return !includes(resp.ClusterAuthorizedOperations, operation) })
}

// includes reports whether a response's authorized operations have an operation.
func includes(authorized int32, operation string) bool {
	return authorized&(1<<access.OperationCode(operation)) != 0
}
