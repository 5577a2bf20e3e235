package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topicsPerRequest = 200
	// controllerTimeoutMillis is below the timeout of a request.
	controllerTimeoutMillis = 25_000
)

// Settings holds the settings that a topic sets itself, and the values of all of its settings.
type Settings struct {
	Own, Effective map[string]string
	Err            error
}

// Settings describes the topics' settings. The result has an entry for each topic.
func (c *Client) Settings(ctx context.Context, topics ...string) map[string]Settings {
	all := map[string]Settings{}
	for some := range slices.Chunk(topics, topicsPerRequest) {
		response, err := SendAny[*kmsg.DescribeConfigsResponse](ctx, c, describeConfigs(some...))
		for _, name := range some {
			all[name] = Settings{Err: cmp.Or(err, sarama.ErrIncompleteResponse)}
		}
		for i := 0; err == nil && i < len(response.Resources); i++ {
			all[response.Resources[i].ResourceName] = newSettings(response.Resources[i])
		}
	}
	return all
}

func describeConfigs(topics ...string) *kmsg.DescribeConfigsRequest {
	request := &kmsg.DescribeConfigsRequest{Version: 4}
	for _, name := range topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	return request
}

func newSettings(r kmsg.DescribeConfigsResponseResource) Settings {
	s := Settings{map[string]string{}, map[string]string{}, Error(r.ErrorCode, nil)}
	for _, config := range r.Configs {
		if config.Value == nil {
			continue
		}
		if s.Effective[config.Name] = *config.Value; config.Source == kmsg.ConfigSourceDynamicTopicConfig {
			s.Own[config.Name] = *config.Value
		}
	}
	return s
}

// Alter changes a topic's settings, and waits until its leaders report them. A nil value removes a setting.
func (c *Client) Alter(ctx context.Context, topic string, settings map[string]*string) error {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for name, value := range settings {
		change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: value}
		if value == nil {
			change.Op = kmsg.IncrementalAlterConfigOpDelete
		}
		resource.Configs = append(resource.Configs, change)
	}
	request := &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}}
	_, err := Retry(ctx, func() (any, error) {
		response, err := SendAny[*kmsg.IncrementalAlterConfigsResponse](ctx, c, request)
		for i := 0; err == nil && i < len(response.Resources); i++ {
			err = Error(response.Resources[i].ErrorCode, response.Resources[i].ErrorMessage)
		}
		if err != nil {
			return nil, err
		}
		return nil, c.checkApplied(ctx, topic, settings)
	})
	return err
}

func (c *Client) checkApplied(ctx context.Context, topic string, settings map[string]*string) error {
	t, err := c.Topic(ctx, topic)
	if err != nil {
		return err
	}
	checked := map[string]bool{"": true}
	for _, l := range t.Leaders {
		if checked[l.Address] {
			continue
		}
		checked[l.Address] = true
		response, err := Send[*kmsg.DescribeConfigsResponse](ctx, c, l.Address, describeConfigs(topic))
		if err != nil || len(response.Resources) != 1 {
			return cmp.Or(err, sarama.ErrIncompleteResponse)
		}
		own := newSettings(response.Resources[0]).Own
		for name, value := range settings {
			if own[name] != *cmp.Or(value, new("")) {
				return fmt.Errorf("the broker at %s has not applied %s", l.Address, name)
			}
		}
	}
	return nil
}

// NewTopic describes a topic to create.
type NewTopic struct {
	Name       string
	Partitions int
	Replicas   int16
	Settings   map[string]string
}

// Create creates a topic or only validates it, and returns the values of all of its settings.
func (c *Client) Create(ctx context.Context, t NewTopic, validateOnly bool) (effective map[string]string, _ error) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: t.Name, NumPartitions: int32(t.Partitions), ReplicationFactor: t.Replicas}
	for name, value := range t.Settings {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	request := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: controllerTimeoutMillis, ValidateOnly: validateOnly, Topics: []kmsg.CreateTopicsRequestTopic{topic}}
	response, err := SendAny[*kmsg.CreateTopicsResponse](ctx, c, request)
	if err != nil || len(response.Topics) != 1 {
		return nil, cmp.Or(err, sarama.ErrIncompleteResponse)
	}
	effective = map[string]string{}
	for _, config := range response.Topics[0].Configs {
		effective[config.Name] = *cmp.Or(config.Value, new(""))
	}
	return effective, Error(response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage)
}

// Delete deletes a topic if it exists, with retries.
func (c *Client) Delete(ctx context.Context, topic string) error {
	request := &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: controllerTimeoutMillis, TopicNames: []string{topic}}
	_, err := Retry(ctx, func() (any, error) {
		response, err := SendAny[*kmsg.DeleteTopicsResponse](ctx, c, request)
		if err != nil || len(response.Topics) != 1 {
			return nil, cmp.Or(err, sarama.ErrIncompleteResponse)
		} else if t := response.Topics[0]; sarama.KError(t.ErrorCode) != sarama.ErrUnknownTopicOrPartition {
			return nil, Error(t.ErrorCode, t.ErrorMessage)
		}
		return nil, nil
	})
	return err
}
