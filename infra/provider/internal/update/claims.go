package update

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/tokens"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider/internal/adapter"
	"weir/provision/message/hint"
)

// query requests the resources that may manage an object.
type query struct {
	Identity  Identity
	Locations []string
	// Parent names the Cluster resource that has managed the object, if any.
	Parent string
	// ByClusterID requests the cluster ids of the resources at other locations.
	ByClusterID bool
	// Stored requests the stored resources instead of the declared ones.
	Stored bool
	// Snapshot requests the result of [State.snapshot] instead.
	Snapshot bool
}

// Claim is a resource that may manage an object. It holds no secret, because it is sent to other processes.
type Claim struct {
	URN resource.URN
	// Constructed is true if the claim comes from the resource's parent. It then has only a URN.
	Constructed bool
	// AwaitsCreation is true if the engine deletes the old resource first.
	AwaitsCreation bool
	// Elsewhere is true if it shares no location with the query. It can then have a ClusterID, or the reason why that is Unknown.
	Elsewhere          bool
	ClusterID, Unknown string
	// Detail describes the resource to another one of its kind.
	Detail json.RawMessage
	// Identity and Locations are set in a snapshot.
	Identity  Identity
	Locations []string
}

// DetailOf decodes [Claim.Detail].
func DetailOf[T any](c Claim) (detail T, err error) {
	err = json.Unmarshal(c.Detail, &detail)
	return detail, err
}

// claims responds to a query with the resources that this process has constructed or checked.
func (s *State) claims(ctx context.Context, q query) (all []Claim) {
	if q.Snapshot {
		return s.snapshot(ctx)
	} else if q.Stored {
		return s.claimsIn(ctx, &s.Stored, q)
	}
	for urn := range s.Constructed.With(q.Identity) {
		if ScopeOf(urn) == q.Parent || !s.constructs(q.Parent) { // two Cluster resources of a program are two clusters
			all = append(all, Claim{URN: urn, Constructed: true})
		}
	}
	return append(all, s.claimsIn(ctx, &s.Declared, q)...)
}

func (s *State) claimsIn(ctx context.Context, resources *Resources, q query) (all []Claim) {
	rules := s.rules[q.Identity.Kind]
	for urn, properties := range resources.With(q.Identity) {
		c := Claim{URN: urn, Elsewhere: !Overlap(q.Locations, rules.Locations(properties))}
		c.AwaitsCreation, _ = s.awaitsCreation.Load(urn)
		if c.Elsewhere && q.ByClusterID {
			var err error
			if c.ClusterID, err = rules.ClusterID(ctx, properties); err != nil {
				c.Unknown = err.Error()
			}
		}
		if rules.Detail != nil {
			c.Detail, _ = json.Marshal(rules.Detail(properties)) // DetailOf reports a missing value
		}
		all = append(all, c)
	}
	return all
}

// Successors returns the declared resources that manage the object of a deleted one, in all of the engine's providers.
// unchecked names the resources outside the update that may manage it.
func (s *State) Successors(ctx context.Context, req p.DeleteRequest) (found []Claim, unchecked []string, err error) {
	rules := s.rules.of(req.Urn)
	q := query{Identity: s.rules.identity(req.Urn, req.Properties), Locations: rules.Locations(req.Properties), Parent: ScopeOf(req.Urn)}
	q.ByClusterID = rules.ComparesClusters != nil && rules.ComparesClusters(req.Properties)
	others, err := s.siblings.Query(ctx, q)
	all := slices.Concat(append(others, s.claims(ctx, q))...)
	checked := slices.DeleteFunc(slices.Clone(all), func(c Claim) bool { return c.Constructed })
	for _, c := range all {
		if !slices.ContainsFunc(checked, func(other Claim) bool { return other.URN.Name() == c.URN.Name() }) {
			unchecked = append(unchecked, c.URN.Name())
		}
	}
	found = slices.DeleteFunc(slices.Clone(checked), func(c Claim) bool { return c.Elsewhere })
	if err == nil && len(found) == 0 && len(checked) > 0 && q.ByClusterID {
		found, err = s.inSameCluster(ctx, req, checked)
	}
	return found, unchecked, err
}

// Predecessors returns the resources that have managed the object of a creation, in all of the engine's providers. Only a refresh,
// a diff and deleteBeforeReplace reveal their state. The kind must have [Rules.ClusterID].
func (s *State) Predecessors(ctx context.Context) ([]Claim, error) {
	req, _ := ctx.Value(creationKey{}).(p.CreateRequest)
	q := query{Identity: s.rules.identity(req.Urn, req.Properties), Locations: s.rules.of(req.Urn).Locations(req.Properties), ByClusterID: true, Stored: true}
	others, err := s.siblings.Query(ctx, q)
	replaced := slices.DeleteFunc(s.claimsIn(ctx, &s.Latest, q), func(c Claim) bool { return c.URN != req.Urn })
	for _, c := range s.Inherited(q.Identity) {
		c.Elsewhere = !Overlap(q.Locations, c.Locations)
		replaced = append(replaced, c)
	}
	clusterID := sync.OnceValue(func() string {
		id, _ := s.rules.of(req.Urn).ClusterID(ctx, req.Properties) // an unknown cluster matches none
		return id
	})
	return slices.DeleteFunc(slices.Concat(append(others, s.claims(ctx, q), replaced)...), func(c Claim) bool {
		return c.Elsewhere && (c.ClusterID == "" || c.ClusterID != clusterID())
	}), err
}

// inSameCluster returns the claims whose brokers have the cluster id of a deleted resource.
func (s *State) inSameCluster(ctx context.Context, req p.DeleteRequest, all []Claim) ([]Claim, error) {
	id, err := s.rules.of(req.Urn).ClusterID(ctx, req.Properties)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if c.Unknown != "" {
			return nil, hint.Wrap(fmt.Errorf("%s was not removed, because resource %s declares that name and may be in the same cluster: %s", adapter.TextAt(req.Properties, "name"), c.URN.Name(), c.Unknown),
				"once the brokers of that resource are reachable, run `ops up` again")
		}
	}
	return slices.DeleteFunc(all, func(c Claim) bool { return c.ClusterID != id }), nil
}

// ObserveChildren returns the option that adds the children of a Cluster resource to s.Constructed.
func (s *State) ObserveChildren(cluster resource.URN) pulumi.ResourceOption {
	return pulumi.Transformations([]pulumi.ResourceTransformation{func(child *pulumi.ResourceTransformationArgs) *pulumi.ResourceTransformationResult {
		args, inputs := reflect.Indirect(reflect.ValueOf(child.Props)), property.Map{}
		if args.Kind() != reflect.Struct {
			return nil
		}
		urn := resource.NewURN(cluster.Stack(), cluster.Project(), cluster.QualifiedType(), tokens.Type(child.Type), child.Name)
		for _, key := range s.rules.of(urn).Identity {
			if v := args.FieldByNameFunc(func(field string) bool { return strings.EqualFold(field, key) }); v.IsValid() {
				text, _ := v.Interface().(pulumi.String)
				inputs = inputs.Set(key, property.New(string(text)))
			}
		}
		s.Constructed.Add(urn, inputs)
		return nil
	}})
}

// constructs reports whether this process has constructed the Cluster resource with a name.
func (s *State) constructs(name string) bool {
	for _, owner := range s.Clusters.Range {
		if owner == name {
			return true
		}
	}
	return false
}
