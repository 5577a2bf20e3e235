// Package declare provides the Declaration, with which each component declares its Pulumi resources, and the
// inputs that several resources share.
package declare

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/internals"

	"weir/infra/stack/config"
	"weir/infra/stack/unknown"
	"weir/infra/weir"
	"weir/provision/inventory"
)

// Declaration tracks the resources that a running program has declared so far, so that later ones can depend on
// them.
type Declaration struct {
	Context *pulumi.Context
	Config  config.Config
	// Root is the project directory.
	Root    string
	Cluster inventory.Cluster
	// Parent is the Cluster resource that the resources belong to, or nil for the cluster in the stack file.
	Parent *Parent

	// Containers holds the container resources, keyed by machine name.
	Containers map[string]pulumi.Resource
	// Instances is the resource that waits for new machines. It is nil unless Parent is set.
	Instances pulumi.Resource
	Hosts     []pulumi.Resource
	// Prerequisites holds the resources, other than Hosts, that the brokers depend on.
	Prerequisites []pulumi.Resource
	// Brokers is nil if the stack file has no kafka section.
	Brokers *weir.Kafka
	// Servers holds the resources of other servers that later resources depend on, keyed by component name.
	Servers map[string]pulumi.Resource
	// Entities holds the topics and users, and Names holds their names.
	Entities []pulumi.Resource
	Names    map[pulumi.Resource]string
	// OutputDependencies holds the URNs that the stack output waits for. Each resolves once its resource is up to date.
	OutputDependencies []any
	// Phases holds the URNs of the resources that are phases of the update.
	Phases []any
	// Outputs holds the stack outputs by name. A Cluster resource does not export them.
	Outputs map[string]pulumi.Output
}

// Parent is a Cluster resource, with the inputs that the stack file does not have.
type Parent struct {
	Resource pulumi.Resource
	Name     string
	// Dependencies holds the resources that the cluster's inputs come from, such as its machines.
	Dependencies []pulumi.Resource
	// InstanceIDs maps machine names to the instanceId input.
	InstanceIDs     map[string]string
	TrustOnFirstUse bool
}

// New returns an empty declaration for the project in root.
func New(ctx *pulumi.Context, root string, c config.Config, cluster inventory.Cluster) *Declaration {
	return &Declaration{
		Context: ctx, Config: c, Root: root, Cluster: cluster,
		Containers: map[string]pulumi.Resource{}, Servers: map[string]pulumi.Resource{}, Names: map[pulumi.Resource]string{},
		Outputs: map[string]pulumi.Output{},
	}
}

// Func declares all resources of one type. It must take their names from Name, and their options from Options or
// OptionsIn.
type Func func(*Declaration) error

// Name returns the name to register a resource under. A URN includes the type of the parent but not its name, so the
// resources of two Cluster resources need a prefix.
func (d *Declaration) Name(name string) string {
	if d.Parent == nil {
		return name
	}
	return d.Parent.Name + "/" + name
}

// Options returns the options for a resource that runs on the given machine and has the given dependencies. On
// a container, the resource is deleted with the container, because there is no need to uninstall anything from
// a machine that is being destroyed.
func (d *Declaration) Options(machine string, depends ...pulumi.Resource) []pulumi.ResourceOption {
	if container, ok := d.Containers[machine]; ok {
		return append(d.options(depends), pulumi.DeletedWith(container))
	}
	return d.options(depends)
}

// OptionsIn returns the options for a resource that exists inside a server and is deleted with it, such as a topic in
// the brokers.
func (d *Declaration) OptionsIn(server pulumi.Resource, depends ...pulumi.Resource) []pulumi.ResourceOption {
	return append(d.options(append(slices.Clip(depends), server)), pulumi.DeletedWith(server))
}

func (d *Declaration) options(depends []pulumi.Resource) []pulumi.ResourceOption {
	if d.Parent == nil {
		return []pulumi.ResourceOption{pulumi.DependsOn(depends)}
	}
	return []pulumi.ResourceOption{pulumi.DependsOn(slices.Concat(depends, d.Parent.Dependencies)), pulumi.Parent(d.Parent.Resource)}
}

// After returns a string input that resolves once the other outputs have. It orders resources without recording a dependency,
// which would make --target and `pulumi state delete` refuse a topic because of a phase that follows it. The result is not secret.
func (d *Declaration) After(text any, others ...any) pulumi.StringOutput {
	all := pulumi.All(append([]any{text}, others...)...)
	return pulumi.String("").ToStringOutput().ApplyT(func(string) (string, error) {
		result, err := internals.UnsafeAwaitOutput(d.Context.Context(), all)
		if err != nil || !result.Known {
			return unknown.Placeholder(0), err
		}
		return result.Value.([]any)[0].(string), nil
	}).(pulumi.StringOutput)
}
