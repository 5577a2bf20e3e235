package provider

import (
	"context"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/message/hint"
)

// withRenderedCommands rewrites the commands in errors and warnings, so that a user of the Pulumi CLI can run them as printed.
// The state and the run log keep the original text, because ops may display them.
func withRenderedCommands(provider p.Provider, env *Env) p.Provider {
	check, read, create, update, remove := provider.Check, provider.Read, provider.Create, provider.Update, provider.Delete
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		ctx = env.rendering(ctx, req.Urn, req.Inputs)
		res, err := check(ctx, req)
		for i, failure := range res.Failures {
			res.Failures[i].Reason = recorder.Render(ctx, failure.Reason)
		}
		return res, rendered(ctx, err, nil)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		ctx = env.rendering(ctx, req.Urn, req.Inputs)
		res, err := read(ctx, req)
		return res, rendered(ctx, err, res.PartialState)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		ctx = env.rendering(ctx, req.Urn, req.Properties)
		res, err := create(ctx, req)
		return res, rendered(ctx, err, res.PartialState)
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		ctx = env.rendering(ctx, req.Urn, req.Inputs)
		res, err := update(ctx, req)
		return res, rendered(ctx, err, res.PartialState)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		ctx = env.rendering(ctx, req.Urn, req.Properties)
		return rendered(ctx, remove(ctx, req), nil)
	}
	return provider
}

// rendering returns the context for a request of the Pulumi CLI.
func (e *Env) rendering(ctx context.Context, urn resource.URN, inputs property.Map) context.Context {
	if e.Render == nil {
		return ctx
	}
	return recorder.ForCLI(ctx, func(text string) string {
		if usesClient(urn, inputs) {
			text = strings.ReplaceAll(text, "the stack file", "the program")
		}
		return e.Render(text, e.targetOf(urn, inputs))
	})
}

// targetOf returns the cluster of a resource. A topic or a user does not name it, but shares machines with its brokers.
func (e *Env) targetOf(urn resource.URN, inputs property.Map) hint.Target {
	t := hint.Target{Stack: urn.Stack().String(), Resource: clusterResourceOf(urn), Cluster: textAt(inputs, "cluster")}
	if t.Cluster != "" {
		return t
	}
	for other, brokers := range e.declared.ofKind("Kafka") {
		if overlap(locations(identity{}, inputs), locations(identity{}, brokers)) && (t.Resource == "" || t.Resource == clusterResourceOf(other)) {
			t.Resource, t.Cluster = clusterResourceOf(other), textAt(brokers, "cluster")
		}
	}
	return t
}

// rendered returns err with its commands rewritten, and rewrites those in partial. Both can be nil.
func rendered(ctx context.Context, err error, partial *p.InitializationFailed) error {
	for i, reason := range value(partial).Reasons {
		partial.Reasons[i] = recorder.Render(ctx, reason)
	}
	if err == nil {
		return nil
	}
	return formattedError{err, recorder.Render(ctx, err.Error())}
}
