package provider

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	"github.com/pulumi/pulumi/sdk/v3/go/common/util/mapper"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/provision/kafka/client/adminpool"
	"weir/provision/remote"
)

// identity names the object that a resource manages, regardless of the resource's URN. Its fields are the inputs of those
// names, if the resource has them. Objects with one identity can still be on different machines.
type identity struct{ Kind, Cluster, Name, Machine string }

func identityOf(urn resource.URN, inputs property.Map) identity {
	return identity{urn.Type().Name().String(), cmp.Or(textAt(inputs, "cluster"), textAt(inputs, "stack")), textAt(inputs, "name"), textAt(inputs, "machine")}
}

// inKafka reports whether the object is in a cluster's metadata, so that different brokers can lead to it.
func (i identity) inKafka() bool { return i.Kind == "Topic" || i.Kind == "User" }

// locations returns the routes to a resource's machines or brokers. A container is identified by its name.
func locations(i identity, inputs property.Map) (all []string) {
	if i.Kind == "Machine" {
		return []string{i.Machine}
	}
	transform("", property.New(inputs.Delete("before", "lost")), func(_ string, v property.Value) property.Value {
		if !v.IsMap() || !v.AsMap().Get("connection").IsMap() {
			return v
		}
		server, port := v.AsMap(), float64(remote.DefaultPort)
		if given := valueAt(server, "connection", "port"); given.IsNumber() {
			port = given.AsNumber()
		}
		route := fmt.Sprintf("%s %v", textAt(server, "connection", "address"), port)
		if i.inKafka() { // no input names the cluster, and private addresses repeat
			route += " " + textAt(server, "address") + " " + textAt(server, "connection", "jump", "address")
		}
		all = append(all, route)
		if name := textAt(server, "machine"); name != "" && i.Cluster != "" && !isRecreated(i.Kind) { // a machine can get a new address
			all = append(all, name)
		}
		return v
	})
	return all
}

func overlap(some, others []string) bool {
	return slices.ContainsFunc(some, func(one string) bool { return slices.Contains(others, one) })
}

// observed holds the properties of the resources that this process has seen in one kind of request. The zero value is empty.
type observed struct {
	mu  sync.Mutex
	all map[identity]map[resource.URN]property.Map
}

func (o *observed) add(urn resource.URN, properties property.Map) {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := identityOf(urn, properties)
	if o.all == nil {
		o.all = map[identity]map[resource.URN]property.Map{}
	}
	if o.all[i] == nil {
		o.all[i] = map[resource.URN]property.Map{}
	}
	o.all[i][urn] = properties
}

// with returns the resources that have an identity.
func (o *observed) with(i identity) map[resource.URN]property.Map {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.all[i])
}

// ofKind returns the resources of one type.
func (o *observed) ofKind(kind string) map[resource.URN]property.Map {
	o.mu.Lock()
	defer o.mu.Unlock()
	found := map[resource.URN]property.Map{}
	for i, resources := range o.all {
		if i.Kind == kind {
			maps.Copy(found, resources)
		}
	}
	return found
}

// observeChildren returns the option that adds the children of a Cluster resource to e.constructed.
func (e *Env) observeChildren(cluster resource.URN) pulumi.ResourceOption {
	return pulumi.Transformations([]pulumi.ResourceTransformation{func(child *pulumi.ResourceTransformationArgs) *pulumi.ResourceTransformationResult {
		args, inputs := reflect.Indirect(reflect.ValueOf(child.Props)), property.Map{}
		if args.Kind() != reflect.Struct {
			return nil
		}
		for key, field := range map[string]string{"cluster": "Cluster", "stack": "Stack", "name": "Name", "machine": "Machine"} {
			if v := args.FieldByName(field); v.IsValid() {
				text, _ := v.Interface().(pulumi.String)
				inputs = inputs.Set(key, property.New(string(text)))
			}
		}
		e.constructed.add(resource.NewURN(cluster.Stack(), cluster.Project(), cluster.QualifiedType(), tokens.Type(child.Type), child.Name), inputs)
		return nil
	}})
}

// constructs reports whether this process has constructed the Cluster resource with a name.
func (e *Env) constructs(name string) bool {
	for _, owner := range e.clusters.Range {
		if owner == name {
			return true
		}
	}
	return false
}

// claimQuery requests the declared resources that may manage an object.
type claimQuery struct {
	Identity  identity
	Locations []string
	// Parent names the Cluster resource that has managed the object, if any.
	Parent string
	// ByClusterID requests the cluster ids of the resources at other locations.
	ByClusterID bool
}

// claim is a declared resource. It holds no secret, because it is sent to other processes.
type claim struct {
	URN resource.URN
	// Constructed is true if the claim comes from the resource's parent. It then has only a URN.
	Constructed bool
	// AwaitsCreation is true if the engine deletes the old resource first.
	AwaitsCreation bool
	// Elsewhere is true if it shares no location with the query. It can then have a ClusterID, or the reason why that is Unknown.
	Elsewhere          bool
	ClusterID, Unknown string
	// Grant is set for a user.
	Grant *UserGrant
}

// claims responds to a query with the resources that this process has constructed or checked.
func (e *Env) claims(ctx context.Context, q claimQuery) (all []claim) {
	for urn := range e.constructed.with(q.Identity) {
		if clusterResourceOf(urn) == q.Parent || !e.constructs(q.Parent) { // two Cluster resources of a program are two clusters
			all = append(all, claim{URN: urn, Constructed: true})
		}
	}
	for urn, inputs := range e.declared.with(q.Identity) {
		awaits, _ := e.awaitsCreation.Load(urn)
		c := claim{URN: urn, AwaitsCreation: awaits == true, Elsewhere: !overlap(q.Locations, locations(q.Identity, inputs))}
		if c.Elsewhere && q.ByClusterID {
			var err error
			if c.ClusterID, err = e.clusterID(ctx, inputs); err != nil {
				c.Unknown = err.Error()
			}
		}
		if q.Identity.Kind == "User" {
			c.Grant = decodeLeniently[UserArgs](inputs).grant()
		}
		all = append(all, c)
	}
	return all
}

// clusterID queries the brokers of a topic or a user, unless its state records the id. The id is empty before Kafka 0.10.1.
func (e *Env) clusterID(ctx context.Context, properties property.Map) (string, error) {
	if recorded := textAt(properties, clusterIDKey); recorded != "" {
		return recorded, nil
	}
	admin, err := decodeLeniently[TopicArgs](properties).admin(ctx, e)
	if err != nil {
		return "", err
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	view, err := admin.View(ctx)
	return view.ClusterID, err
}

// decodeLeniently decodes the properties that T has, and ignores the others. infer has validated them in another request.
func decodeLeniently[T any](properties property.Map) (decoded T) {
	plain := resource.ToResourcePropertyMap(stripSecretMarkers(properties)).Mappable()
	_ = mapper.New(&mapper.Opts{IgnoreMissing: true, IgnoreUnrecognized: true}).Decode(plain, &decoded)
	return decoded
}
