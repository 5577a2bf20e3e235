package provider

import (
	"context"
	"fmt"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"

	"weir/infra/internal/clusterresource"
	"weir/infra/provider/internal/recorder"
	shared "weir/provision/component"
)

// construct registers a Cluster resource and its children. It bypasses infer, which would need a second set of types
// for the stack file's sections.
func (e *Env) construct(ctx context.Context, req p.ConstructRequest) (p.ConstructResponse, error) {
	if req.Urn.Type() != shared.ClusterType {
		return p.ConstructResponse{}, fmt.Errorf("unknown component resource type %s", req.Urn.Type())
	}
	request := e.rendering(ctx, req.Urn, property.Map{})
	inputs, aliases := req.Inputs, aliasesFrom(ctx)
	transform("", property.New(inputs), func(_ string, v property.Value) property.Value {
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
		c, err := clusterresource.New(ctx, e.Project, name, inputs, &e.clusters, func(text string) string { return recorder.Render(request, text) }, pulumi.Composite(opts, aliases, e.observeChildren(req.Urn)))
		if err != nil {
			return nil, rendered(request, formatted(err), nil)
		}
		return &pulumiprovider.ConstructResult{URN: c.URN(), State: c.Outputs}, nil
	})
}

// clusterResourceOf returns the name of the Cluster resource that urn is or belongs to, or "".
func clusterResourceOf(urn resource.URN) string {
	if urn.Type() == shared.ClusterType {
		return urn.Name()
	}
	if i := strings.LastIndex(urn.Name(), "/"); i >= 0 && strings.Contains(string(urn.QualifiedType()), shared.ClusterType+"$") {
		return urn.Name()[:i]
	}
	return ""
}
