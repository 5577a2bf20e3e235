package adapter

import (
	"context"
	"fmt"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// WithConcurrencyLimit runs at most limit operations at a time, apart from those whose requests are batched. The others
// queue for an SSH session or for the admin client, and that wait counts toward their timeouts. An operation that has
// not started when run is canceled fails.
func WithConcurrencyLimit(run context.Context, provider p.Provider, traits Lookup, limit int) p.Provider {
	slots := make(chan struct{}, limit)
	acquire := func(urn resource.URN, inputs property.Map) (release func(), err error) {
		if batched := traits(urn).Batched; batched != nil && batched(inputs) {
			return func() {}, nil
		}
		select {
		case slots <- struct{}{}:
			return func() { <-slots }, nil
		case <-run.Done():
			return nil, fmt.Errorf("not started: %w", context.Cause(run))
		}
	}
	provider.Read = limited(provider.Read, func(req p.ReadRequest) (func(), error) {
		if traits(req.Urn).BatchedReads {
			return func() {}, nil
		}
		return acquire(req.Urn, req.Inputs)
	})
	provider.Create = limited(provider.Create, func(req p.CreateRequest) (func(), error) { return acquire(req.Urn, req.Properties) })
	provider.Update = limited(provider.Update, func(req p.UpdateRequest) (func(), error) { return acquire(req.Urn, req.Inputs) })
	remove := provider.Delete
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		release, err := acquire(req.Urn, req.Properties)
		if err != nil {
			return err
		}
		defer release()
		return remove(ctx, req)
	}
	return provider
}

func limited[Req, Res any](handle func(context.Context, Req) (Res, error), acquire func(Req) (release func(), err error)) func(context.Context, Req) (Res, error) {
	return func(ctx context.Context, req Req) (res Res, err error) {
		release, err := acquire(req)
		if err != nil {
			return res, err
		}
		defer release()
		return handle(ctx, req)
	}
}
