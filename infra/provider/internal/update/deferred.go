package update

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
)

// waitingKey is the output that lists the machines that missed a change.
const waitingKey = "waiting"

// WithDeferredChanges reports deferred changes, because the Pulumi CLI shows their resource as updated. It also retries them in an
// update without a refresh, which would find the inputs unchanged. After a refresh, Read decides whether a retry can succeed.
func WithDeferredChanges(provider p.Provider, s *State) p.Provider {
	read, diff, update := provider.Read, provider.Diff, provider.Update
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		if err == nil { // otherwise an update follows
			recorder.WarnOfDeferral(ctx, "an earlier change is still deferred", DeferredMachines(res.Properties))
		}
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		res, err := diff(ctx, req)
		if err != nil || res.HasChanges || len(DeferredMachines(req.State)) == 0 || property.New(req.Inputs).HasComputed() {
			return res, err
		}
		if !s.Stored.Has(req.Urn, req.State) {
			res.HasChanges, res.DetailedDiff = true, map[string]p.PropertyDiff{waitingKey: {Kind: p.Delete}}
		}
		return res, nil
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(ctx, req)
		recorder.WarnOfDeferral(ctx, "the change was not applied, and is deferred", DeferredMachines(res.Properties))
		return res, err
	}
	return provider
}

// DeferredMachines returns the reason for each machine that missed a resource's last change.
func DeferredMachines(state property.Map) map[string]string {
	all := map[string]string{}
	if waiting := state.Get(waitingKey); waiting.IsMap() {
		for name := range waiting.AsMap().All {
			all[name] = adapter.TextAt(state, waitingKey, name)
		}
	}
	return all
}
