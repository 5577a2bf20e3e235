// Package program is weir's Pulumi program. It loads the stack's config, lets each component declare its
// resources, and exports the description of the cluster.
package program

import (
	"encoding/json"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
)

// Run declares the resources of the selected stack for the project in root. It validates the entire config
// first, and declares nothing if there is an error. state is the path of the stack's state file, or "" for the
// one in the project. without lists the machines to exclude. review logs the config's warnings and refuses an
// unsafe config, which ops does itself.
func Run(ctx *pulumi.Context, root, state string, without []string, review bool) (*Resources, error) {
	cfg, err := load(ctx, root, state, without)
	if err != nil {
		return nil, err
	}
	if review {
		if err := catalog.Unsafe(cfg).Err(); err != nil {
			return nil, err
		}
		for _, w := range catalog.Warnings(cfg) {
			_ = ctx.Log.Warn(w.String(), nil) // a lost engine also fails the next registration
		}
	}
	d := declare.New(ctx, root, cfg, catalog.Inventory(cfg, root))
	if err := catalog.Jobs().Check(ctx.Context(), cfg, root, d.Cluster).Err(); err != nil {
		return nil, err
	}
	addresses := endpoints(d.Cluster) // the outputs of Declare modify d.Cluster concurrently
	declared, err := Declare(d)
	if err == nil {
		err = outputApplied(d)
	}
	if err != nil {
		return nil, err
	}
	for name, value := range d.Outputs {
		if name == Output && cfg.HideInventory {
			name = HiddenOutput
		}
		ctx.Export(name, value)
	}
	exportEndpoints(d, addresses)
	return declared, nil
}

// Declare declares the resources of a cluster, whether it comes from the stack file or from a Cluster resource.
func Declare(d *declare.Declaration) (*Resources, error) {
	for _, step := range catalog.Declarations(d.Config, phases()) {
		if err := step(d); err != nil {
			return nil, err
		}
	}
	return resources(d), nil
}

// Output is the name of the stack output that describes the cluster, as an inventory.Cluster in JSON. It is
// marked secret if it contains secrets.
const Output = "cluster"

// HiddenOutput replaces Output in a stack with hideInventory. Pulumi does not display a property whose name starts with
// two underscores. A secret would be as short, but ops would have to decrypt it for every command.
const HiddenOutput = "__cluster"

// Resources holds the resources declared by a stack file. Package stack converts it to a type with the same
// fields, and documents them.
type Resources struct {
	Kafka     *weir.Kafka
	Topics    map[string]*weir.Topic
	Users     map[string]*weir.User
	Brokers   weir.BrokerRefArray
	Bootstrap pulumi.StringArrayOutput
	Authority pulumi.StringPtrOutput
	Passwords map[string]pulumi.StringOutput
}

// resources returns the declared resources.
func resources(d *declare.Declaration) *Resources {
	r := &Resources{Kafka: d.Brokers, Topics: map[string]*weir.Topic{}, Users: map[string]*weir.User{}, Passwords: map[string]pulumi.StringOutput{}}
	for _, one := range d.Entities {
		switch one := one.(type) {
		case *weir.Topic:
			r.Topics[d.Names[one]] = one
		case *weir.User:
			name := d.Names[one]
			r.Users[name] = one
			if _, declared := d.Config.Users[name]; declared {
				r.Passwords[name] = pulumi.ToSecret(one.Login.Password().Elem()).(pulumi.StringOutput)
			}
		}
	}
	if d.Brokers == nil {
		return r
	}
	addresses := bootstrap(d.Cluster)
	r.Brokers, r.Authority = d.BrokerRefs(), d.Brokers.Trust
	r.Bootstrap = d.Brokers.URN().ApplyT(func(pulumi.URN) []string { return addresses }).(pulumi.StringArrayOutput)
	return r
}

// output adds the output with the description of the cluster and its connection settings, for ops and other
// programs. It resolves only after every resource is up to date. If one fails, the engine keeps the previous
// output, which still describes the actual cluster.
func output(d *declare.Declaration) {
	secured := d.Cluster.Kafka != nil && d.Cluster.Kafka.TLS != nil
	if secured {
		d.OutputDependencies = append(d.OutputDependencies, d.Brokers.Trust, d.Brokers.Security)
	}
	described := pulumi.All(d.OutputDependencies...).ApplyT(func(known []any) (string, error) {
		if secured {
			if trust, _ := known[len(known)-2].(*string); trust != nil {
				d.Cluster.Kafka.TLS.Authority = *trust
			}
			if s, _ := known[len(known)-1].(*weir.KafkaSecurity); s != nil && s.Open != nil && *s.Open {
				d.Cluster.Kafka.TLS.Open = true
			}
		}
		text, err := json.Marshal(d.Cluster)
		return string(text), err
	})
	if d.Config.Secrets != (config.Secrets{}) {
		described = pulumi.ToSecret(described)
	}
	d.Outputs[Output] = described
}
