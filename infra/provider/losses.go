package provider

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"

	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
)

// withRemovalWarnings tells the user of the Pulumi CLI whether a removal deletes data. A preview never calls Delete, so the
// warnings come from the checks of the resources that remain.
func withRemovalWarnings(provider p.Provider, env *Env) p.Provider {
	check := provider.Check
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		if err == nil && len(res.Failures) == 0 {
			warnings := env.kinds.of(req.Urn).removalWarnings
			if warnings == nil {
				warnings = deleteDataWarning
			}
			for _, text := range warnings(ctx, req) {
				recorder.Warn(ctx, text)
			}
		}
		return res, err
	}
	return provider
}

// deleteDataWarning warns when deleteData is first set.
func deleteDataWarning(_ context.Context, req p.CheckRequest) []string {
	if !update.DeletesData(req.Inputs) || update.DeletesData(req.State) {
		return nil
	}
	return []string{"deleteData is set, so removing this resource later deletes its data, and that preview may show no warning (docs/pulumi.md#read-a-preview)"}
}
