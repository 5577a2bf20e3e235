package provider

import (
	"context"
	"fmt"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/stack/clusterresource"
	shared "weir/provision/component"
)

// construct registers a Cluster resource and its children. It bypasses infer, which would need a second set of types
// for the stack file's sections.
func (e *Env) construct(ctx context.Context, req p.ConstructRequest) (p.ConstructResponse, error) {
	if req.Urn.Type() != shared.ClusterType {
		return p.ConstructResponse{}, fmt.Errorf("unknown component resource type %s", req.Urn.Type())
	}
	request := e.rendering(ctx, req.Urn, property.Map{})
	inputs, aliases := req.Inputs, adapter.AliasesFrom(ctx)
	adapter.Transform("", property.New(inputs), func(_ string, v property.Value) property.Value {
		req.Dependencies = append(req.Dependencies, v.Dependencies()...)
		return v
	})
	if r := e.Repair; r.OfProgram() && r.Cluster.Name() == req.Urn.Name() {
		var err error
		if inputs, err = clusterresource.AppliedInputs(r.Applied, inputs); err != nil {
			return p.ConstructResponse{}, err
		}
	}
	slices.Sort(req.Dependencies)
	req.Dependencies, req.Inputs = slices.Compact(req.Dependencies), property.Map{}
	return p.ProgramConstruct(ctx, req, func(ctx *pulumi.Context, _, name string, _ pulumiprovider.ConstructInputs, opts pulumi.ResourceOption) (*pulumiprovider.ConstructResult, error) {
		env := clusterresource.Env{
			Root:         e.Project,
			Owners:       &e.update.Clusters,
			Render:       func(text string) string { return recorder.Render(request, text) },
			UseSSHConfig: func(file string) error { return e.sshConfig.use(request, file) },
			Repair:       e.Repair != nil,
		}
		opts = pulumi.Composite(opts, aliases, e.update.ObserveChildren(req.Urn))
		c, err := clusterresource.New(ctx, env, name, inputs, opts)
		if err != nil {
			return nil, adapter.Rendered(request, adapter.Formatted(err), nil)
		}
		return &pulumiprovider.ConstructResult{URN: c.URN(), State: c.Outputs}, nil
	})
}
