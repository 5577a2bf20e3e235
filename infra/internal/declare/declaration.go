// Package declare provides the Declaration, with which each component declares its Pulumi resources, and the
// inputs that several resources share.
package declare

import (
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/config"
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

	// Containers holds the container resources, keyed by machine name.
	Containers map[string]pulumi.Resource
	Hosts      []pulumi.Resource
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
}

// New returns an empty declaration for the project in root.
func New(ctx *pulumi.Context, root string, c config.Config, cluster inventory.Cluster) *Declaration {
	return &Declaration{
		Context: ctx, Config: c, Root: root, Cluster: cluster,
		Containers: map[string]pulumi.Resource{}, Servers: map[string]pulumi.Resource{}, Names: map[pulumi.Resource]string{},
	}
}

// Func declares all resources of one type.
type Func func(*Declaration) error

// Options returns the options for a resource that runs on the given machine and has the given dependencies. On
// a container, the resource is deleted with the container, because there is no need to uninstall anything from
// a machine that is being destroyed.
func (d *Declaration) Options(machine string, depends ...pulumi.Resource) []pulumi.ResourceOption {
	opts := []pulumi.ResourceOption{pulumi.DependsOn(depends)}
	if container, ok := d.Containers[machine]; ok {
		opts = append(opts, pulumi.DeletedWith(container))
	}
	return opts
}
