package provider

import (
	"context"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/network"
)

// Driver is the program that runs the engine.
type Driver int

const (
	// Ops shows its own plan, renders the commands in messages, and runs the preflight checks and the verification itself.
	Ops Driver = iota
	// PulumiCLI does none of that, so the provider does, with the functions in [CLI].
	PulumiCLI
)

// CLI holds the parts of ops that the provider needs under the Pulumi CLI.
type CLI struct {
	// Render rewrites the commands in a message.
	Render func(string, hint.Target) string
	// Verify runs the checks of ops verify.
	Verify Verifier
	// Review returns the components' warnings about a change, such as the removal of a topic that no backup covers.
	Review func(ctx context.Context, n *network.Network, applied, declared inventory.Cluster) []string
}

// rendering returns the context for a request of the Pulumi CLI.
func (e *Env) rendering(ctx context.Context, urn resource.URN, inputs property.Map) context.Context {
	if e.Driver == Ops {
		return ctx
	}
	return recorder.ForCLI(ctx, func(text string) string {
		if usesClient(urn, inputs) {
			text = strings.ReplaceAll(text, "the stack file", "the program")
		}
		return e.CLI.Render(text, e.targetOf(urn, inputs))
	})
}

// targetOf returns the cluster of a resource. A topic or a user does not name it, but shares machines with its brokers.
func (e *Env) targetOf(urn resource.URN, inputs property.Map) hint.Target {
	t := hint.Target{Stack: urn.Stack().String(), Resource: update.ScopeOf(urn), Cluster: adapter.TextAt(inputs, "cluster")}
	if t.Cluster != "" {
		return t
	}
	for other, brokers := range e.update.Declared.OfKind(kafkaKind) {
		if update.Overlap(update.ByRoute(inputs), update.ByRoute(brokers)) && (t.Resource == "" || t.Resource == update.ScopeOf(other)) {
			t.Resource, t.Cluster = update.ScopeOf(other), adapter.TextAt(brokers, "cluster")
		}
	}
	return t
}
