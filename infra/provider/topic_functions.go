package provider

import (
	"context"
	"errors"
	"fmt"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/adapter"
	"weir/provision/kafka"
	"weir/provision/kafka/client/appclient"
)

// GetTopic describes an existing topic with the provider's credentials, which need Describe on it.
type GetTopic struct{ env *Env }

// GetTopicArgs holds the arguments of getTopic.
type GetTopicArgs struct {
	// The name of the topic.
	Name string `pulumi:"name"`
}

// GetTopicResult is the result of getTopic.
type GetTopicResult struct{ TopicDescription }

// TopicDescription describes an existing topic.
type TopicDescription struct {
	// The name of the topic.
	Name string `pulumi:"name"`
	// The number of partitions.
	Partitions int `pulumi:"partitions"`
	// The lowest number of replicas of a partition.
	ReplicationFactor int `pulumi:"replicationFactor"`
	// The topic-level config overrides. They do not include the brokers' defaults.
	Config map[string]string `pulumi:"config"`
	// Whether config is empty because the provider's user does not have DescribeConfigs on the topic.
	ConfigHidden bool `pulumi:"configHidden"`
}

func describeTopic(t appclient.VisibleTopic) TopicDescription {
	if t.Config == nil {
		t.Config = map[string]string{}
	}
	return TopicDescription{t.Name, int(t.Partitions), int(t.ReplicationFactor), t.Config, t.ConfigHidden}
}

// Invoke fails if the topic does not exist.
func (f *GetTopic) Invoke(
	ctx context.Context, req infer.FunctionRequest[GetTopicArgs],
) (res infer.FunctionResponse[GetTopicResult], err error) {
	if err := validateTopicName(req.Input.Name); err != nil {
		return res, err
	}
	client, err := f.env.client.get(ctx)
	if err != nil {
		return res, adapter.Formatted(err)
	}
	topic, err := client.LookUp(ctx, req.Input.Name)
	if errors.Is(err, kafka.ErrNoTopic) {
		return res, fmt.Errorf("topic %s does not exist", req.Input.Name)
	}
	res.Output.TopicDescription = describeTopic(topic)
	return res, adapter.Formatted(err)
}

// GetTopics lists the topics on which the provider's credentials have Describe, apart from Kafka's internal topics.
type GetTopics struct{ env *Env }

// GetTopicsArgs holds the arguments of getTopics.
type GetTopicsArgs struct {
	// Selects the topics whose names start with this string. Defaults to all topics.
	Prefix *string `pulumi:"prefix,optional"`
}

// GetTopicsResult is the result of getTopics.
type GetTopicsResult struct {
	// The topics, sorted by name.
	Topics []TopicDescription `pulumi:"topics"`
}

// Invoke returns an empty list if no topic matches.
func (f *GetTopics) Invoke(
	ctx context.Context, req infer.FunctionRequest[GetTopicsArgs],
) (res infer.FunctionResponse[GetTopicsResult], err error) {
	client, err := f.env.client.get(ctx)
	if err != nil {
		return res, adapter.Formatted(err)
	}
	topics, err := client.List(ctx, value(req.Input.Prefix))
	res.Output.Topics = []TopicDescription{}
	for _, t := range topics {
		res.Output.Topics = append(res.Output.Topics, describeTopic(t))
	}
	return res, adapter.Formatted(err)
}
