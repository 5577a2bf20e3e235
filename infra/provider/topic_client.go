package provider

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka"
	"weir/provision/kafka/client/appclient"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

const clusterIDKey = "clusterId"

// usesClient reports whether a resource is a topic that the provider manages with its [Config].
func usesClient(urn resource.URN, properties property.Map) bool {
	return update.KindOf(urn) == topicKind && listsNoBrokers(properties)
}

func listsNoBrokers(properties property.Map) bool {
	brokers := properties.Get("brokers")
	return brokers.IsNull() || brokers.IsArray() && brokers.AsArray().Len() == 0
}

// diff also checks the cluster's identity, because the configuration can be pointed at another cluster that has a topic with the same name.
// An unreachable cluster and a missing permission do not fail the diff, because the same update may start the brokers or grant it.
func (t Topic) diff(ctx context.Context, req p.DiffRequest, compare update.Diff) (p.DiffResponse, error) {
	res, err := compare(ctx, req)
	if err != nil || !listsNoBrokers(req.Inputs) {
		return res, err
	}
	name := adapter.TextAt(req.State, "name")
	client, err := t.env.clientIn(ctx, adapter.TextAt(req.State, clusterIDKey))
	if err != nil && !isUnreachable(err) {
		return res, err
	} else if err == nil {
		err = client.Require(ctx, name, "DescribeConfigs")
	}
	if err != nil {
		recorder.Warn(ctx, "topic "+name+" was not compared with the cluster: "+hint.Message(err))
		res.HasChanges = res.HasChanges || !isUnreachable(err) // the update checks again
	}
	return res, nil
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

// importTopic reads a topic by its name.
func importTopic(ctx context.Context, req p.ReadRequest, read adapter.Read) (p.ReadResponse, error) {
	if problems := kafka.ValidateTopic(kafka.Topic{Name: req.ID, Partitions: 1, ReplicationFactor: 1}, 1, kafka.Newest); len(problems) > 0 {
		return p.ReadResponse{}, errors.New(problems[0].Message)
	}
	req.Inputs = property.NewMap(map[string]property.Value{"name": property.New(req.ID), "partitions": property.New(0.0), "replicationFactor": property.New(0.0)})
	req.Properties = req.Inputs
	res, err := read(ctx, req)
	if reason := adapter.TextAt(res.Inputs, "unreachable"); reason != "" {
		return p.ReadResponse{}, errors.New(reason)
	} else if err == nil && res.ID == "" { // the engine would import the zero values that infer adds
		return p.ReadResponse{}, fmt.Errorf("topic %s does not exist", req.ID)
	}
	return res, err
}

// clientIn returns the configured client, if it is connected to the cluster that a topic's state records. clusterID can be empty.
func (e *Env) clientIn(ctx context.Context, clusterID string) (*appclient.Client, error) {
	client, err := e.client.get(ctx)
	if err == nil && clusterID != "" && clusterID != client.ClusterID {
		return nil, hint.Wrap(fmt.Errorf("the topic is in cluster %s, but the provider connects to cluster %s", clusterID, remote.Plain(client.ClusterID)),
			"correct the provider's configuration; to forget the topic without deleting it, run: pulumi state delete %s", remote.Quote(string(update.URN(ctx))))
	}
	return client, err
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
		return hint.Wrap(err, "pulumi destroy uses the last update's credentials unless you pass --run-program")
	}
	return client.Require(ctx, state.Name, "Delete")
}
