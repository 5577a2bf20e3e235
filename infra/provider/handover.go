package provider

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/recorder"
	"weir/provision/remote"
)

// withHandover skips the deletion of a resource if another resource of the program declares the same installation. That
// happens when a resource is renamed without an alias or replaced with --replace, or a cluster moves between the stack file
// and a Cluster resource: the new resource adopts the running services, and deleting the old one would then uninstall them.
//
// A refusal would come too late, because the engine does not tell a provider about deletions before it has applied
// everything else. By then it has checked every declared resource, including unchanged ones.
func withHandover(provider p.Provider) p.Provider {
	// A replacement has the URN of the resource that it replaces, so it takes over only once it has been created.
	type owner struct {
		urn     resource.URN
		created bool
	}
	var owners sync.Map // from installation to owner
	claim := func(o owner, inputs property.Map) {
		for _, i := range installations(o.urn, inputs) {
			owners.Store(i, o)
		}
	}
	check, create, remove := provider.Check, provider.Create, provider.Delete
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		claim(owner{urn: req.Urn}, req.Inputs)
		return check(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		claim(owner{urn: req.Urn, created: !req.DryRun}, req.Properties)
		return create(ctx, req)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		for _, i := range installations(req.Urn, req.Properties) {
			found, _ := owners.Load(i)
			if o, declared := found.(owner); declared && (o.urn != req.Urn || o.created) {
				recorder.Warn(ctx, fmt.Sprintf("nothing is removed from the machines, because resource %s now manages it", o.urn.Name()))
				return nil
			}
		}
		return remove(ctx, req)
	}
	return provider
}

// installation identifies what a resource manages on one machine, regardless of the resource's URN.
type installation struct {
	kind, cluster string
	// name and machine are the inputs of those names, if the resource has them.
	name, machine string
	address       string
	port          int
}

// installations returns one entry for each machine of a resource. It is empty for a resource that belongs to no cluster.
func installations(urn resource.URN, inputs property.Map) (all []installation) {
	text := func(m property.Map, key string) string {
		if v := m.Get(key); v.IsString() {
			return v.AsString()
		}
		return ""
	}
	i := installation{kind: urn.Type().Name().String(), cluster: cmp.Or(text(inputs, "cluster"), text(inputs, "stack")), name: text(inputs, "name"), machine: text(inputs, "machine")}
	switch {
	case i.cluster == "":
		return nil
	case i.kind == "Machine": // a container is identified by its name
		return []installation{i}
	}
	transform("", property.New(inputs.Delete("before", "lost")), func(key string, v property.Value) property.Value {
		if key == "connection" && v.IsMap() {
			i.address, i.port = text(v.AsMap(), "address"), remote.DefaultPort
			if port := v.AsMap().Get("port"); port.IsNumber() {
				i.port = int(port.AsNumber())
			}
			all = append(all, i)
		}
		return v
	})
	return all
}
