package update

import (
	"context"
	"encoding/json"
	"slices"

	"weir/infra/provider/internal/siblings"
)

// Join shares the claims with the other provider processes of an engine, until leave is called.
//
// It also copies their stored claims. The engine refreshes with a provider's old configuration. If that has changed, as after every
// edit of a stack file, it then starts this process and stops the old one.
func (s *State) Join(ctx context.Context, engine int) (leave func() error, err error) {
	s.siblings, err = siblings.Join(engine, "s", func(q query) []Claim { return s.claims(ctx, q) })
	if err != nil {
		return nil, err
	}
	others, _ := s.siblings.Query(ctx, query{Snapshot: true}) // an update also works without a refresh
	s.inherited = map[Identity][]Claim{}
	for _, c := range slices.Concat(others...) {
		s.inherited[c.Identity] = append(s.inherited[c.Identity], c)
	}
	return s.siblings.Close, nil
}

// Inherited returns the resources with an identity that other processes had refreshed when this one started.
func (s *State) Inherited(i Identity) []Claim { return slices.Clone(s.inherited[i]) }

// snapshot returns the stored resources whose kinds have [Rules.Detail].
func (s *State) snapshot(ctx context.Context) (all []Claim) {
	for kind, rules := range s.rules {
		if rules.Detail == nil {
			continue
		}
		for urn, state := range s.Stored.OfKind(kind) {
			c := Claim{URN: urn, Identity: s.rules.identity(urn, state), Locations: rules.Locations(state)}
			c.Detail, _ = json.Marshal(rules.Detail(state)) // DetailOf reports a missing value
			if len(c.Locations) == 0 && rules.ClusterID != nil {
				c.ClusterID, _ = rules.ClusterID(ctx, state) // such a state records the id
			}
			all = append(all, c)
		}
	}
	return all
}
