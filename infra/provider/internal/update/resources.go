package update

import (
	"context"
	"maps"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// Resources holds the properties of the resources that this process has seen in one kind of request.
type Resources struct {
	rules rulesByKind
	mu    sync.Mutex
	all   map[Identity]map[resource.URN]property.Map
}

// Add records a resource.
func (r *Resources) Add(urn resource.URN, properties property.Map) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := r.rules.identity(urn, properties)
	if r.all == nil {
		r.all = map[Identity]map[resource.URN]property.Map{}
	}
	if r.all[i] == nil {
		r.all[i] = map[resource.URN]property.Map{}
	}
	r.all[i][urn] = properties
}

// With returns the resources that have an identity.
func (r *Resources) With(i Identity) map[resource.URN]property.Map {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.all[i])
}

// Has reports whether a resource was added with the identity in properties.
func (r *Resources) Has(urn resource.URN, properties property.Map) bool {
	_, found := r.With(r.rules.identity(urn, properties))[urn]
	return found
}

// Like returns the resources that share a resource's identity and one of its locations.
func (r *Resources) Like(urn resource.URN, properties property.Map) map[resource.URN]property.Map {
	all, locations := r.With(r.rules.identity(urn, properties)), r.rules.of(urn).Locations
	maps.DeleteFunc(all, func(_ resource.URN, other property.Map) bool {
		return locations == nil || !Overlap(locations(other), locations(properties))
	})
	return all
}

// OfKind returns the resources of one type.
func (r *Resources) OfKind(kind Kind) map[resource.URN]property.Map {
	r.mu.Lock()
	defer r.mu.Unlock()
	found := map[resource.URN]property.Map{}
	for i, resources := range r.all {
		if i.Kind == kind {
			maps.Copy(found, resources)
		}
	}
	return found
}

// InScope returns the resources of one type that belong to the same cluster as the request.
func (r *Resources) InScope(ctx context.Context, kind Kind) map[resource.URN]property.Map {
	all := r.OfKind(kind)
	maps.DeleteFunc(all, func(urn resource.URN, _ property.Map) bool { return ScopeOf(urn) != Scope(ctx) })
	return all
}
