package appclient

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// RequireOnTopic returns [adminapi.MissingPermission] unless a client may describe a topic and perform the operations on it, so that a
// change fails before its first step. The topic need not exist. brokers must not be empty.
func RequireOnTopic(ctx context.Context, as adminapi.Access, brokers []string, topic string, operations ...string) error {
	resp, errs := parallel.First(brokers, func(address string) (*sarama.MetadataResponse, error) {
		return adminapi.WithConn(ctx, as.Config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
			request := sarama.NewMetadataRequest(as.Version, []string{topic})
			request.IncludeTopicAuthorizedOperations = true // KIP-430
			return b.GetMetadata(request)
		})
	})
	if errs != nil || len(resp.Topics) != 1 {
		return errors.Join(errs...)
	}
	allowed, hidden := resp.Topics[0].TopicAuthorizedOperations, errors.Is(resp.Topics[0].Err, sarama.ErrTopicAuthorizationFailed)
	missing := slices.DeleteFunc(slices.Clone(operations), func(operation string) bool {
		return !hidden && (allowed <= 0 || Includes(allowed, operation)) // a broker need not report them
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

// Includes reports whether a response's authorized operations have an operation.
func Includes(authorized int32, operation string) bool {
	return authorized&(1<<access.OperationCode(operation)) != 0
}

// Require calls [RequireOnTopic].
func (c *Client) Require(ctx context.Context, topic string, operations ...string) error {
	return RequireOnTopic(ctx, c.Access(), c.brokers, topic, operations...)
}

// CheckApply returns the reason why the client cannot create a topic, or bring the existing one to that state.
func (c *Client) CheckApply(ctx context.Context, want kafka.Topic) error {
	if err := c.Require(ctx, want.Name, "DescribeConfigs"); err != nil {
		return err
	}
	current, err := c.Describe(ctx, want.Name)
	if errors.Is(err, kafka.ErrNoTopic) {
		return c.checkCreate(ctx, want)
	} else if err != nil {
		return err
	}
	var operations []string
	change := kafka.Compare(want, current)
	if change.Partitions > 0 {
		operations = append(operations, "Alter")
	}
	if len(change.Set)+len(change.Unset) > 0 {
		operations = append(operations, "AlterConfigs")
	}
	return c.Require(ctx, want.Name, operations...)
}

// checkCreate sends a validate-only request, because Create can also be granted on the cluster.
func (c *Client) checkCreate(ctx context.Context, want kafka.Topic) error {
	err := c.ValidateCreate(ctx, want)
	if errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		return adminapi.MissingPermission("topic "+want.Name, "Create")
	} else if err != nil || int(want.ReplicationFactor) <= len(c.brokers) {
		return err
	}
	view, err := c.View(ctx)
	if n := KnownBrokers(view); err == nil && int(want.ReplicationFactor) > n {
		return fmt.Errorf("topic %s cannot have replication factor %d, because the cluster has %s", want.Name, want.ReplicationFactor, phrase.Count(n, "broker"))
	}
	return err
}
