// Package clusterresource implements weir:index:Cluster, the component resource for a whole cluster. It converts the
// resource's inputs to a stack file's config, and declares the same resources as the stack file does, as its children.
package clusterresource

import (
	"fmt"
	"maps"
	"strings"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/applied"
	"weir/infra/stack/catalog"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/parse"
	"weir/infra/stack/program"
	"weir/infra/stack/unknown"
	"weir/infra/weir"
	"weir/provision/component"
)

// The outputs of a Cluster resource.
const (
	BootstrapOutput = "bootstrapServers"
	CAOutput        = "caCertificate"
	UsersOutput     = "users"
	InventoryOutput = "inventory"
)

// Cluster is a registered Cluster resource.
type Cluster struct {
	pulumi.ResourceState
	Outputs pulumi.Map
}

// Env holds the provider's part in the registration of a Cluster resource.
type Env struct {
	// Root is the project directory.
	Root string
	// Owners maps the names of the program's clusters to the names of their resources. New adds one.
	Owners *sync.Map
	// Render rewrites the commands in a warning.
	Render func(string) string
	// UseSSHConfig receives the path of ssh.config, if the children need a ProxyCommand.
	UseSSHConfig func(file string) error
	// Repair accepts unsafe inputs, because a repair applies only the deployed inputs.
	Repair bool
}

// New registers a Cluster resource and its children. It registers nothing if the inputs are invalid or unsafe. The
// dependencies in opts also apply to each child, so that the children are deleted before the machines.
func New(ctx *pulumi.Context, env Env, name string, given property.Map, opts pulumi.ResourceOption) (*Cluster, error) {
	in, err := readInputs(given)
	if err != nil {
		return nil, err
	}
	d, err := in.declaration(ctx, env.Root, name)
	if err != nil {
		return nil, err
	}
	unsafe := append(in.missingInstanceIDs(d.Config.Machines), catalog.Unsafe(d.Config)...)
	if len(unsafe) > 0 && !env.Repair {
		return nil, unsafe.Err()
	}
	if owner, _ := env.Owners.LoadOrStore(d.Config.Name, name); owner != name { // the two would share a CA
		return nil, fmt.Errorf("name: %s is already the name of the cluster of resource %s", d.Config.Name, owner)
	}
	if d.Config.UsesProxyCommand() {
		if err := env.UseSSHConfig(d.Config.SSH.Config); err != nil {
			return nil, err
		}
	}
	options, err := pulumi.NewResourceOptions(opts)
	if err != nil {
		return nil, err
	}
	// Without inputs, the resource never has a diff, so the engine keeps its outputs if an update of a child fails.
	c := new(Cluster)
	if err := ctx.RegisterComponentResource(component.ClusterType, name, c, opts); err != nil {
		return nil, err
	}
	for _, w := range append(catalog.Warnings(d.Config), in.rounded...) {
		if !unknown.In(w.Message) {
			// A lost engine also fails the next registration.
			_ = ctx.Log.Warn(env.Render(w.String()), &pulumi.LogArgs{Resource: c})
		}
	}
	d.Parent = &declare.Parent{Resource: c, Name: name, Dependencies: options.DependsOn, InstanceIDs: in.instanceIDs, TrustOnFirstUse: in.trustOnFirstUse}
	declared, err := program.Declare(d)
	if err != nil {
		return nil, err
	}
	c.Outputs = outputs(d, declared)
	stored := maps.Clone(c.Outputs)
	stored[applied.Output] = in.recordAfter(c.Outputs[InventoryOutput])
	return c, ctx.RegisterResourceOutputs(c, stored)
}

// defaultName returns the default name of a resource's cluster. It includes the stack, because the name also
// identifies the CA file in the project.
func defaultName(resource, stack string) string { return strings.ToLower(resource + "-" + stack) }

// declaration validates the inputs like a stack file.
func (in *inputs) declaration(ctx *pulumi.Context, root, name string) (*declare.Declaration, error) {
	secrets := &secretSource{inputs: in.secrets, stack: program.StackSecrets(ctx, root)}
	cfg, err := program.Parse(config.Source{
		Stack: defaultName(name, ctx.Stack()),
		Root:  root, Cluster: in.cluster, Unknown: in.unknown,
		JobPorts: catalog.Jobs().PortsOfCluster(jobs.LocalStateFile(root, ctx.Project(), ctx.Stack()), name, in.name),
		Unpinned: true, // the Instances resource is declared only if every machine can be verified
	}, secrets)
	if err != nil {
		return nil, err
	}
	merged, err := parse.Merged(string(in.given), cfg.Included) // a repair ignores edits in those files too
	if err != nil {
		return nil, err
	}
	in.given = []byte(merged)
	d := declare.New(ctx, root, cfg, catalog.Inventory(cfg, root))
	problems := secrets.unused()
	if len(in.unknown) == 0 { // a job would reject placeholders in its flags
		problems = append(problems, catalog.Jobs().Check(ctx.Context(), cfg, root, d.Cluster)...)
	}
	return d, problems.Err()
}

// outputs returns the resource's outputs. Each resolves once the resources that it describes are up to date.
func outputs(d *declare.Declaration, declared *program.Resources) pulumi.Map {
	all := pulumi.Map{InventoryOutput: unlessUnknown(d.Outputs[program.Output]), BootstrapOutput: pulumi.String(""), UsersOutput: logins(d, declared)}
	if declared.Kafka != nil {
		all[BootstrapOutput] = unlessUnknown(declared.Bootstrap.ApplyT(func(servers []string) string { return strings.Join(servers, ",") }))
		all[CAOutput] = declared.Authority
	}
	return all
}

// unlessUnknown returns a string output that is unknown if the given one contains a placeholder.
func unlessUnknown(o pulumi.Output) pulumi.Output {
	return o.ApplyT(func(text string) pulumi.StringOutput {
		if unknown.In(text) {
			return pulumi.UnsafeUnknownOutput(nil).ApplyT(func(any) string { return "" }).(pulumi.StringOutput)
		}
		return pulumi.String(text).ToStringOutput()
	})
}

// logins returns a secret with the credentials of the users that have a password.
func logins(d *declare.Declaration, declared *program.Resources) pulumi.Output {
	all := pulumi.Map{}
	for _, u := range d.Cluster.Users {
		if _, listed := declared.Passwords[u.Name]; listed && u.Password { // a missing login would be unknown in every preview
			all[u.Name] = declared.Users[u.Name].Login
		}
	}
	return pulumi.ToSecret(all.ToMapOutput().ApplyT(func(known map[string]any) map[string]weir.UserLogin {
		users := map[string]weir.UserLogin{}
		for name, login := range known {
			if l, _ := login.(*weir.UserLogin); l != nil {
				users[name] = *l
			}
		}
		return users
	}))
}
