package provider

import (
	"context"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
)

// descriptor describes one of the provider's resource types. A test checks that the descriptors match the
// resources in package provision/component/catalog.
type descriptor struct {
	// kind is the last part of the type's token.
	kind  string
	build func(*Env) infer.InferredResource
	// secrets lists the resource's inputs that are always secret, apart from the connection settings.
	secrets []string
	// singleInstance makes the engine delete the resource before it creates a replacement. Two instances of a job
	// would produce or count the same messages twice.
	singleInstance bool
}

// descriptors returns all resource types.
func descriptors() []descriptor {
	return []descriptor{
		{kind: "Machine", build: inferFrom(func(env *Env) *Machine { return &Machine{env} })},
		{kind: "Instances", build: inferFrom(func(env *Env) *Instances { return &Instances{env} })},
		{kind: "Preflight", build: inferFrom(func(env *Env) *Preflight { return &Preflight{env} })},
		{kind: "Host", build: inferFrom(newHost)},
		{kind: "ZooKeeper", build: inferFrom(newZooKeeper)},
		{kind: "Kafka", build: inferFrom(newKafka)},
		{kind: "Topic", build: inferFrom(func(env *Env) *Topic { return &Topic{env} })},
		{kind: "User", build: inferFrom(func(env *Env) *User { return &User{env} })},
		{kind: "Job", build: inferFrom(newJob), singleInstance: true},
		{kind: "Hdfs", build: inferFrom(newHdfs)},
		{kind: "Spark", build: inferFrom(newSpark), secrets: secretsOf[SparkArgs]()},
		{kind: "SparkJob", build: inferFrom(newSparkJob), singleInstance: true},
		{kind: "Connect", build: inferFrom(newConnect)},
		{kind: "Connectors", build: inferFrom(func(env *Env) *Connectors { return &Connectors{env} }), singleInstance: true},
		{kind: "Metrics", build: inferFrom(newMetrics)},
		{kind: "Monitoring", build: inferFrom(newMonitoring)},
		{kind: "Rebalance", build: inferFrom(func(env *Env) *Rebalance { return &Rebalance{env} })},
		{kind: "Verification", build: inferFrom(func(env *Env) *Verification { return &Verification{env} })},
	}
}

// inferFrom returns a function that infers a resource from the Go type that newResource returns.
func inferFrom[R infer.CustomResource[I, O], I, O any](newResource func(*Env) R) func(*Env) infer.InferredResource {
	return func(env *Env) infer.InferredResource { return infer.Resource(newResource(env)) }
}

// resources builds all resource types from env.
func resources(env *Env) (all []infer.InferredResource) {
	for _, d := range descriptors() {
		all = append(all, d.build(env))
	}
	return all
}

// secretInputs returns the names of the inputs that are always secret.
func secretInputs() []string {
	keys := secretsOf[lifecycle.Connection]()
	for _, d := range descriptors() {
		keys = append(keys, d.secrets...)
	}
	return keys
}

// isSingleInstance reports whether a resource must be deleted before its replacement is created.
func isSingleInstance(kind string) bool {
	return slices.ContainsFunc(descriptors(), func(d descriptor) bool { return d.kind == kind && d.singleInstance })
}

// isRecreated reports whether deleteBeforeReplace really removes a resource's object. That reinstalls a job, and gives a container
// an empty disk. For any other resource, it would cause an outage or lose data, so the replacement adopts the object.
func isRecreated(kind string) bool { return kind == "Machine" || isSingleInstance(kind) }

// withDeleteBeforeReplace makes the engine delete a single-instance resource before creating its replacement.
func withDeleteBeforeReplace(provider p.Provider) p.Provider {
	diff := provider.Diff
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		res, err := diff(ctx, req)
		res.DeleteBeforeReplace = isSingleInstance(req.Urn.Type().Name().String())
		return res, err
	}
	return provider
}
