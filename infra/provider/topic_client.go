package provider

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka"
	"weir/provision/kafka/client/appclient"
	"weir/provision/message/hint"
)

func (t Topic) diff(ctx context.Context, req p.DiffRequest, compare update.Diff) (p.DiffResponse, error) {
	return t.env.diffInCluster(ctx, req, compare, func(client *appclient.Client) error {
		return client.Require(ctx, adapter.TextAt(req.State, "name"), "DescribeConfigs")
	})
}

// sameAs reports whether two versions of the inputs differ at most in the computed one.
func (t TopicArgs) sameAs(other TopicArgs) bool {
	other.Unreachable = t.Unreachable
	return reflect.DeepEqual(t, other)
}

// WireDependencies keeps the cluster id known in a preview.
func (Topic) WireDependencies(f infer.FieldSelector, _ *TopicArgs, state *TopicState) {
	f.OutputField(&state.ClusterID).AlwaysKnown()
}

// importTopic returns the inputs for reading a topic by its name.
func importTopic(name string) (property.Map, error) {
	if err := validateTopicName(name); err != nil {
		return property.Map{}, err
	}
	return property.NewMap(map[string]property.Value{
		"name": property.New(name), "partitions": property.New(0.0), "replicationFactor": property.New(0.0),
	}), nil
}

func validateTopicName(name string) error {
	problems := kafka.ValidateTopic(kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 1}, 1, kafka.Newest)
	if len(problems) > 0 {
		return errors.New(problems[0].Message)
	}
	return nil
}

// checkClientRead returns the cluster id to record, or nil for a topic that lists its brokers.
func (e *Env) checkClientRead(ctx context.Context, a TopicArgs, recorded *string) (clusterID *string, err error) {
	if len(a.Brokers) > 0 {
		return nil, nil
	}
	client, err := e.clientIn(ctx, value(recorded))
	if err != nil {
		return nil, err
	}
	return &client.ClusterID, client.Require(ctx, a.Name, "DescribeConfigs") // without Describe, the topic would appear to be deleted
}

// checkClientChange is like checkClientRead for a creation or an update.
func (e *Env) checkClientChange(ctx context.Context, a TopicArgs, recorded *string) (clusterID *string, err error) {
	unknown := adapter.UnknownInputs(ctx)
	if len(a.Brokers) > 0 || slices.Contains(unknown, "brokers") {
		return nil, nil
	}
	client, err := e.clientIn(ctx, value(recorded))
	if err != nil {
		return nil, err
	} else if len(unknown) > 0 {
		return &client.ClusterID, nil
	}
	if err := client.CheckApply(ctx, a.topic()); err != nil {
		return nil, err
	}
	if current, err := client.Describe(ctx, a.Name); err == nil && int(current.ReplicationFactor) != a.ReplicationFactor && !value(a.KeepReplicationFactor) {
		return nil, hint.Wrap(fmt.Errorf("topic %s has replication factor %d, which a client cannot change", a.Name, current.ReplicationFactor),
			"declare that value, or ask the cluster's operator to reassign the topic first")
	}
	return &client.ClusterID, nil
}

// checkClientDeletion runs before a deletion unsets the topic's retention.
func (e *Env) checkClientDeletion(ctx context.Context, state TopicState) error {
	if len(state.Brokers) > 0 {
		return nil
	} else if value(state.ClusterID) == "" {
		return errors.New("the topic was not deleted, because its state records no cluster id")
	}
	client, err := e.clientIn(ctx, *state.ClusterID)
	if err != nil {
		return hint.Wrap(err, destroyHint)
	}
	return client.Require(ctx, state.Name, "Delete")
}
