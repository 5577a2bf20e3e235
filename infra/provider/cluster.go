package provider

import (
	"context"
	"fmt"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"

	"weir/infra/internal/clusterresource"
	shared "weir/provision/component"
)

// construct registers a Cluster resource and its children. It bypasses infer, which would need a second set of types
// for the stack file's sections.
func (e *Env) construct(ctx context.Context, req p.ConstructRequest) (p.ConstructResponse, error) {
	if req.Urn.Type() != shared.ClusterType {
		return p.ConstructResponse{}, fmt.Errorf("unknown component resource type %s", req.Urn.Type())
	}
	inputs, aliases := req.Inputs, aliasesFrom(ctx)
	transform("", property.New(inputs), func(_ string, v property.Value) property.Value {
		req.Dependencies = append(req.Dependencies, v.Dependencies()...)
		return v
	})
	slices.Sort(req.Dependencies)
	req.Dependencies, req.Inputs = slices.Compact(req.Dependencies), property.Map{}
	return p.ProgramConstruct(ctx, req, func(ctx *pulumi.Context, _, name string, _ pulumiprovider.ConstructInputs, opts pulumi.ResourceOption) (*pulumiprovider.ConstructResult, error) {
		c, err := clusterresource.New(ctx, e.Project, name, inputs, &e.clusters, pulumi.Composite(opts, aliases))
		if err != nil {
			return nil, formatted(err)
		}
		return &pulumiprovider.ConstructResult{URN: c.URN(), State: c.Outputs}, nil
	})
}
