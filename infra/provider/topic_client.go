package provider

import (
	"context"
	"errors"
	"fmt"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/kafka/client/appclient"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

const clusterIDKey = "clusterId"

// usesClient reports whether a resource is a topic that the provider manages with its [Config].
func usesClient(urn resource.URN, properties property.Map) bool {
	return urn.Type().Name() == "Topic" && listsNoBrokers(properties)
}

func listsNoBrokers(properties property.Map) bool {
	brokers := properties.Get("brokers")
	return brokers.IsNull() || brokers.IsArray() && brokers.AsArray().Len() == 0
}

// withClientTopics checks the permissions and the cluster's identity before each operation on such a topic, and records that
// identity. The configuration can be pointed at another cluster that has a topic with the same name.
func withClientTopics(provider p.Provider, env *Env) p.Provider {
	diff, read, create, update := provider.Diff, provider.Read, provider.Create, provider.Update
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		// A refresh also diffs, without a Check and with the last update's configuration.
		if _, checked := env.awaitsCreation.Load(req.Urn); checked && usesClient(req.Urn, req.Inputs) {
			if _, err := env.clientFor(ctx, req.Urn, req.State); err != nil {
				return p.DiffResponse{}, err
			}
		}
		return diff(ctx, req)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (res p.ReadResponse, err error) {
		if !usesClient(req.Urn, req.Inputs) {
			return read(ctx, req)
		}
		client, err := env.clientFor(ctx, req.Urn, req.Properties)
		if err == nil { // without Describe, the topic would appear to be deleted
			err = client.Require(ctx, req.ID, "DescribeConfigs")
		}
		if refresh := req.Properties.Get("applied").IsMap(); err != nil && refresh { // it has the previous credentials, which may be revoked
			cause, _ := hint.Split(hint.Message(err))
			recorder.Warn(ctx, "the topic was not refreshed with the last update's credentials: "+cause)
			return p.ReadResponse{ID: req.ID, Inputs: req.Inputs, Properties: req.Properties}, nil
		} else if err != nil {
			return res, err
		}
		res, err = read(ctx, req)
		res.Properties = withClusterID(res.Properties, client)
		return res, err
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (res p.CreateResponse, err error) {
		client, err := env.checkClientChange(ctx, req.Urn, req.Properties, property.Map{})
		if err == nil {
			res, err = create(ctx, req)
		}
		res.Properties = withClusterID(res.Properties, client)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (res p.UpdateResponse, err error) {
		client, err := env.checkClientChange(ctx, req.Urn, req.Inputs, req.State)
		if err == nil {
			res, err = update(ctx, req)
		}
		res.Properties = withClusterID(res.Properties, client)
		return res, err
	}
	return provider
}

func withClusterID(state property.Map, client *appclient.Client) property.Map {
	if client == nil || state.Len() == 0 {
		return state
	}
	return state.Set(clusterIDKey, property.New(client.ClusterID))
}

// clientFor returns the configured client, if it is connected to the cluster that a topic's state records.
func (e *Env) clientFor(ctx context.Context, urn resource.URN, state property.Map) (*appclient.Client, error) {
	return e.clientIn(ctx, textAt(state, clusterIDKey), remote.Quote(string(urn)))
}

func (e *Env) clientIn(ctx context.Context, clusterID, urn string) (*appclient.Client, error) {
	client, err := e.client.get(ctx)
	if err == nil && clusterID != "" && clusterID != client.ClusterID {
		return nil, hint.Wrap(fmt.Errorf("the topic is in cluster %s, but the provider connects to cluster %s", clusterID, remote.Plain(client.ClusterID)),
			"correct the provider's configuration; to forget the topic without deleting it, run: pulumi state delete %s", urn)
	}
	return client, err
}

// checkClientChange returns nil for a resource that does not use the client.
func (e *Env) checkClientChange(ctx context.Context, urn resource.URN, inputs, state property.Map) (*appclient.Client, error) {
	if !usesClient(urn, inputs) {
		return nil, nil
	}
	client, err := e.clientFor(ctx, urn, state)
	if err != nil || property.New(inputs).HasComputed() {
		return client, err
	}
	a := decodeLeniently[TopicArgs](inputs)
	if err := client.CheckApply(ctx, a.topic()); err != nil {
		return nil, err
	}
	if current, err := client.Describe(ctx, a.Name); err == nil && int(current.ReplicationFactor) != a.ReplicationFactor && !value(a.KeepReplicationFactor) {
		return nil, hint.Wrap(fmt.Errorf("topic %s has replication factor %d, which a client cannot change", a.Name, current.ReplicationFactor),
			"declare that value, or ask the cluster's operator to reassign the topic first")
	}
	return client, nil
}

// checkClientDeletion runs before a deletion unsets the topic's retention.
func (e *Env) checkClientDeletion(ctx context.Context, state TopicState) error {
	if len(state.Brokers) > 0 {
		return nil
	} else if value(state.ClusterID) == "" {
		return errors.New("the topic was not deleted, because its state records no cluster id")
	}
	client, err := e.clientIn(ctx, *state.ClusterID, "URN")
	if err != nil {
		return hint.Wrap(err, "pulumi destroy uses the last update's credentials unless you pass --run-program")
	}
	return client.Require(ctx, state.Name, "Delete")
}
