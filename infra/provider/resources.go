package provider

import (
	"context"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/update"
)

// descriptor describes a resource type. Each type returns its own, in its file.
type descriptor struct {
	resource infer.InferredResource
	traits   adapter.Traits
	rules    update.Rules
	// secrets lists the inputs that are always secret, apart from the connection settings.
	secrets adapter.SecretKeys
	// keptByRepair, if set, reports whether a repair leaves a resource as it is.
	keptByRepair func(p.DiffRequest) bool
	// removalWarnings replaces [deleteDataWarning].
	removalWarnings func(context.Context, p.CheckRequest) []string
}

// descriptors holds all resource types. A test checks that they match package provision/component/catalog.
type descriptors map[update.Kind]descriptor

// register builds the resource types, and starts the state of an update.
func (e *Env) register() error {
	rules := map[update.Kind]update.Rules{}
	e.kinds = descriptors{}
	for _, r := range []interface{ descriptor() descriptor }{
		Machine{e}, Instances{e}, Preflight{e}, newHost(e), newZooKeeper(e), newKafka(e), Topic{e}, User{e}, newJob(e), newHdfs(e),
		newSpark(e), newSparkJob(e), newConnect(e), Connectors{e}, newMetrics(e), newMonitoring(e), Rebalance{e}, Verification{e},
	} {
		d := r.descriptor()
		token, err := d.resource.GetToken()
		if err != nil {
			return err
		}
		kind := update.Kind(token.Name())
		e.kinds[kind], rules[kind] = d, d.rules
	}
	e.update = update.New(rules)
	return nil
}

func (all descriptors) of(urn resource.URN) descriptor { return all[update.KindOf(urn)] }

func (all descriptors) traits(urn resource.URN) adapter.Traits { return all.of(urn).traits }

func (all descriptors) resources() (list []infer.InferredResource) {
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[kind].resource)
	}
	return list
}

func (all descriptors) secrets() adapter.SecretKeys {
	keys := adapter.SecretsOf[lifecycle.Connection]()
	for _, d := range all {
		keys = append(keys, d.secrets...)
	}
	return keys
}

// installed describes a component that a replacement adopts, if it has one of the same machines.
func installed(r infer.InferredResource, identity ...string) descriptor {
	return descriptor{
		resource: r, traits: adapter.Traits{BatchedReads: true}, // one script observes all components of a machine
		rules: update.Rules{Identity: identity, Locations: update.ByMachine},
	}
}

// singleInstance describes a resource that is removed before its replacement starts, because two instances would produce or count
// the same records twice.
func singleInstance(r infer.InferredResource, identity ...string) descriptor {
	return descriptor{
		resource: r, traits: adapter.Traits{DeleteBeforeReplace: true, BatchedReads: true},
		rules: update.Rules{Identity: identity, Locations: update.ByRoute, Recreated: true},
	}
}
