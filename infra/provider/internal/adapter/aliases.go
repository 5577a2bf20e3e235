package adapter

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	pulumiprovider "github.com/pulumi/pulumi/sdk/v3/go/pulumi/provider"
	pulumirpc "github.com/pulumi/pulumi/sdk/v3/proto/go"
)

// aliasServer passes a component's aliases by name, parent or type to Construct in the context. pulumi-go-provider 1.5.0
// keeps only aliases by URN (its issue 572), so the engine would delete the children of a renamed component.
type aliasServer struct {
	pulumirpc.ResourceProviderServer
}

// ServeWithAliases returns the provider's gRPC server for an engine that can construct components.
func ServeWithAliases(name, version string, provider p.Provider) func(*pulumiprovider.HostClient) (pulumirpc.ResourceProviderServer, error) {
	return func(host *pulumiprovider.HostClient) (pulumirpc.ResourceProviderServer, error) {
		server, err := p.RawServer(name, version, provider)(host)
		return aliasServer{server}, err
	}
}

type aliasesKey struct{}

func (s aliasServer) Construct(ctx context.Context, req *pulumirpc.ConstructRequest) (*pulumirpc.ConstructResponse, error) {
	var aliases []pulumi.Alias
	for _, given := range req.GetAliases() {
		spec := given.GetSpec()
		if spec == nil {
			continue
		}
		alias := pulumi.Alias{Name: pulumi.String(spec.Name), Type: pulumi.String(spec.Type), Project: pulumi.String(spec.Project), Stack: pulumi.String(spec.Stack)}
		if spec.GetNoParent() {
			alias.NoParent = pulumi.Bool(true)
		} else if parent := spec.GetParentUrn(); parent != "" {
			alias.ParentURN = pulumi.URN(parent)
		}
		aliases = append(aliases, alias)
	}
	return s.ResourceProviderServer.Construct(context.WithValue(ctx, aliasesKey{}, aliases), req)
}

// AliasesFrom returns the option with the aliases that aliasServer has preserved.
func AliasesFrom(ctx context.Context) pulumi.ResourceOption {
	aliases, _ := ctx.Value(aliasesKey{}).([]pulumi.Alias)
	return pulumi.Aliases(aliases)
}
