package adapter

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
)

// WithRenderedCommands rewrites the commands in errors and warnings, so that a user of the Pulumi CLI can run them as printed.
// The state and the run log keep the original text, because ops may display them.
func WithRenderedCommands(provider p.Provider, rendering func(context.Context, resource.URN, property.Map) context.Context) p.Provider {
	check, diff, read, create, update, remove := provider.Check, provider.Diff, provider.Read, provider.Create, provider.Update, provider.Delete
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		ctx = rendering(ctx, req.Urn, req.Inputs)
		res, err := check(ctx, req)
		for i, failure := range res.Failures {
			res.Failures[i].Reason = recorder.Render(ctx, failure.Reason)
		}
		return res, Rendered(ctx, err, nil)
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		ctx = rendering(ctx, req.Urn, req.Inputs)
		res, err := diff(ctx, req)
		return res, Rendered(ctx, err, nil)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		ctx = rendering(ctx, req.Urn, req.Inputs)
		res, err := read(ctx, req)
		return res, Rendered(ctx, err, res.PartialState)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		ctx = rendering(ctx, req.Urn, req.Properties)
		res, err := create(ctx, req)
		return res, Rendered(ctx, err, res.PartialState)
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		ctx = rendering(ctx, req.Urn, req.Inputs)
		res, err := update(ctx, req)
		return res, Rendered(ctx, err, res.PartialState)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		ctx = rendering(ctx, req.Urn, req.Properties)
		return Rendered(ctx, remove(ctx, req), nil)
	}
	return provider
}

// Rendered returns err with its commands rewritten, and rewrites those in partial. Both can be nil.
func Rendered(ctx context.Context, err error, partial *p.InitializationFailed) error {
	for i, reason := range reasonsOf(partial) {
		partial.Reasons[i] = recorder.Render(ctx, reason)
	}
	if err == nil {
		return nil
	}
	return formattedError{err, recorder.Render(ctx, err.Error())}
}
