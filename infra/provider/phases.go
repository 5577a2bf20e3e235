package provider

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/component/catalog"
)

// updateState describes the other resources of an update to its phases. All resources of a cluster have the same provider,
// and the program declares a phase only after the resources that precede it. The zero value is ready to use.
type updateState struct {
	// brokers maps the names of the clusters to their brokerChange.
	brokers sync.Map
	// latest holds the outputs of the declared resources.
	latest observed
	// changed has the scope of each created or updated resource as a key.
	changed sync.Map
	// postponed maps scopes to their *postponedChecks.
	postponed sync.Map
	// brokersExplained limits explainNewBrokers to one message.
	brokersExplained sync.Once
}

// brokersBehind returns the inputs of the Kafka resource that declares a broker, or nil.
func (u *updateState) brokersBehind(ref BrokerRef) *KafkaArgs {
	for _, change := range u.brokers.Range {
		k := change.(brokerChange).declared
		if slices.ContainsFunc(k.Brokers, func(b KafkaBroker) bool {
			return b.Machine == ref.Machine && reflect.DeepEqual(b.Connection, ref.Connection)
		}) {
			return k
		}
	}
	return nil
}

type scopeKey struct{}

// scopeOf returns the name of the Cluster resource that a request belongs to, or "" for the stack file.
func scopeOf(ctx context.Context) string {
	scope, _ := ctx.Value(scopeKey{}).(string)
	return scope
}

// inScope returns the resources of one kind that belong to the same cluster as the request.
func inScope(ctx context.Context, o *observed, kind string) map[resource.URN]property.Map {
	all := o.ofKind(kind)
	maps.DeleteFunc(all, func(urn resource.URN, _ property.Map) bool { return clusterResourceOf(urn) != scopeOf(ctx) })
	return all
}

// withPhases fills the [updateState], and decides whether each phase has to run.
func withPhases(provider p.Provider, env *Env) p.Provider {
	diff, create, update, remove := provider.Diff, provider.Create, provider.Update, provider.Delete
	scoped := func(ctx context.Context, urn resource.URN) context.Context {
		return context.WithValue(ctx, scopeKey{}, clusterResourceOf(urn))
	}
	changed := func(urn resource.URN, outputs property.Map) {
		env.update.latest.add(urn, outputs)
		env.update.changed.Store(clusterResourceOf(urn), true)
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		if _, checked := env.declared.with(identityOf(req.Urn, req.Inputs))[req.Urn]; !checked { // a refresh diffs too
			return diff(ctx, req)
		}
		env.update.latest.add(req.Urn, req.State)
		switch kind := req.Urn.Type().Name(); {
		case kind == "Rebalance":
			ctx, _ = env.Runs.Open(env.rendering(scoped(ctx, req.Urn), req.Urn, req.Inputs), req.Urn, false)
			return p.DiffResponse{HasChanges: Rebalance{env}.isDue(ctx, textAt(req.Inputs, "cluster"), decodeLeniently[RebalanceState](req.State))}, nil
		case kind == "Verification":
			return p.DiffResponse{HasChanges: Verification{env}.isDue(scoped(ctx, req.Urn), req)}, nil
		case kind == "Preflight" && env.Verify == nil:
			return p.DiffResponse{}, nil
		}
		return diff(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := create(scoped(ctx, req.Urn), req)
		changed(req.Urn, res.Properties)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(scoped(ctx, req.Urn), req)
		changed(req.Urn, res.Properties)
		return res, err
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		if catalog.IsPhase(req.Urn.Type().String()) { // it has no object to remove or hand over
			return nil
		}
		if err := remove(ctx, req); err != nil {
			return err
		}
		return Verification{env}.afterRemoval(scoped(ctx, req.Urn), identityOf(req.Urn, req.Properties))
	}
	return provider
}
