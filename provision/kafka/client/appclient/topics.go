package appclient

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/parallel"
)

// VisibleTopic is a topic that the client may describe.
type VisibleTopic struct {
	kafka.Topic
	// ConfigHidden is true if the client may not read the topic's settings.
	ConfigHidden bool
}

// LookUp describes a topic. If it does not exist, the error is [kafka.ErrNoTopic].
func (c *Client) LookUp(ctx context.Context, name string) (VisibleTopic, error) {
	listed, err := c.listTopics(ctx, []string{name})
	if err != nil {
		return VisibleTopic{}, err
	}
	if len(listed) != 1 {
		return VisibleTopic{}, kafka.ErrNoTopic
	}
	return c.complete(ctx, listed[0])
}

// List describes the visible topics whose names have a prefix, sorted by name. It omits Kafka's internal topics.
func (c *Client) List(ctx context.Context, prefix string) ([]VisibleTopic, error) {
	listed, err := c.listTopics(ctx, nil)
	if err != nil {
		return nil, err
	}
	listed = slices.DeleteFunc(listed, func(t *sarama.TopicMetadata) bool {
		return t.IsInternal || !strings.HasPrefix(t.Name, prefix)
	})
	slices.SortFunc(listed, func(a, b *sarama.TopicMetadata) int { return strings.Compare(a.Name, b.Name) })
	described, errs := parallel.Try(listed, func(t *sarama.TopicMetadata) (VisibleTopic, error) {
		return c.complete(ctx, t) // the calls share their requests
	})
	var all []VisibleTopic
	for i, err := range errs {
		if err == nil {
			all = append(all, described[i])
		} else if !errors.Is(err, kafka.ErrNoTopic) { // it may have been deleted since
			return nil, err
		}
	}
	return all, nil
}

// listTopics returns the metadata of the named topics, or of all topics if names is nil.
func (c *Client) listTopics(ctx context.Context, names []string) ([]*sarama.TopicMetadata, error) {
	request := sarama.NewMetadataRequest(c.Access().Version, names)
	request.IncludeTopicAuthorizedOperations = true
	resp, err := c.metadata(ctx, *request)
	if err != nil {
		return nil, err
	}
	return resp.Topics, nil
}

// complete adds the settings to a topic's metadata, if the client may read them.
func (c *Client) complete(ctx context.Context, t *sarama.TopicMetadata) (VisibleTopic, error) {
	allowed := t.TopicAuthorizedOperations
	switch {
	case errors.Is(t.Err, sarama.ErrTopicAuthorizationFailed):
		return VisibleTopic{}, adminapi.MissingPermission("topic "+t.Name, access.Describe)
	case errors.Is(t.Err, sarama.ErrUnknownTopicOrPartition):
		return VisibleTopic{}, kafka.ErrNoTopic
	case t.Err != sarama.ErrNoError:
		return VisibleTopic{}, adminapi.ResponseError(t.Err, nil)
	case allowed <= 0 || Includes(allowed, "DescribeConfigs"): // a broker need not report them
		topic, err := c.Describe(ctx, t.Name)
		return VisibleTopic{Topic: topic}, err
	}
	topic := kafka.Topic{Name: t.Name, Partitions: int32(len(t.Partitions))}
	for i, p := range t.Partitions {
		if n := int16(len(p.Replicas)); i == 0 || n < topic.ReplicationFactor {
			topic.ReplicationFactor = n
		}
	}
	return VisibleTopic{Topic: topic, ConfigHidden: true}, nil
}
