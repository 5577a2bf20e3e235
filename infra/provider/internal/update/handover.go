package update

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/recorder"
	"weir/provision/message/hint"
)

// WithHandover skips the deletion of a resource if the program still declares its object. That happens when a resource is
// renamed without an alias or replaced, or a cluster moves between the stack file and a Cluster resource: the new resource
// adopts the object, and deleting the old one would then remove it.
//
// A refusal would come too late, because the engine does not tell a provider about deletions before it has applied
// everything else. By then it has checked every declared resource, including unchanged ones. That also holds for a
// deletion that a killed run has left pending, and for deleteBeforeReplace, which checks the replacement first. It does not
// hold with --target or --exclude, so a deletion is refused if a Cluster resource has an unchecked child for the object.
func WithHandover(provider p.Provider, s *State) p.Provider {
	read, check, diff, create, remove := provider.Read, provider.Check, provider.Diff, provider.Create, provider.Delete
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		if res.ID != "" && !adapter.ReadsByID(ctx) { // reading an object does not make the stack its owner
			s.Stored.Add(req.Urn, res.Properties)
		}
		return res, err
	}
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		s.Declared.Add(req.Urn, req.Inputs) // --continue-on-error may still delete after a failed check
		s.awaitsCreation.Store(req.Urn, req.State.Len() == 0)
		res, err := check(ctx, req)
		if err == nil && len(res.Failures) == 0 {
			s.Declared.Add(req.Urn, res.Inputs)
			if checked := s.rules.of(req.Urn).Checked; checked != nil {
				req.Inputs = res.Inputs
				checked(ctx, req)
			}
		}
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		// Before deleteBeforeReplace, the engine diffs the dependents with unknown inputs, and deletes each one that might be
		// replaced without checking it. It diffs them again once the inputs are known.
		if _, checked := s.awaitsCreation.Load(req.Urn); !checked && !s.rules.of(req.Urn).Recreated && property.New(req.Inputs).HasComputed() {
			return p.DiffResponse{}, nil
		}
		return diff(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		s.awaitsCreation.Store(req.Urn, false)
		return create(context.WithValue(ctx, creationKey{}, req), req)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		successors, unchecked, err := s.Successors(ctx, req)
		switch first, _ := s.awaitsCreation.Load(req.Urn); {
		case err != nil:
			return err
		case len(successors) == 0 && len(unchecked) > 0 && !slices.Contains(unchecked, req.Urn.Name()): // destroy --run-program checks nothing
			return hint.Wrap(fmt.Errorf("%s was not removed, because resource %s declares the same name, and this run skips it", req.Urn.Name(), unchecked[0]),
				"repeat the command without --target, --exclude and --run-program")
		case len(successors) == 0:
			return remove(ctx, req)
		case first && s.rules.of(req.Urn).Recreated:
			req.Properties = req.Properties.Delete(deleteDataKey)
			return remove(ctx, req)
		}
		return s.handOver(ctx, Handover{req, successors, remove})
	}
	return provider
}

// Handover is a deletion that is skipped.
type Handover struct {
	p.DeleteRequest
	// Successors lists at least one resource that declares the object.
	Successors []Claim
	// Delete deletes the object of any resource, without a handover.
	Delete func(context.Context, p.DeleteRequest) error
}

func (s *State) handOver(ctx context.Context, h Handover) (err error) {
	var kept string
	if handle := s.rules.of(h.Urn).HandOver; handle != nil {
		if kept, err = handle(ctx, h); err != nil {
			return err
		}
	}
	s.Stored.Add(h.Urn, h.Properties) // for a creation that follows
	recorder.Warn(ctx, fmt.Sprintf("%s, because resource %s now manages it", cmp.Or(kept, "nothing is removed from the machines"), h.Successors[0].URN.Name()))
	return nil
}

const deleteDataKey = "deleteData"

// DeletesData reports whether a resource has the input deleteData set.
func DeletesData(properties property.Map) bool {
	v := properties.Get(deleteDataKey)
	return v.IsBool() && v.AsBool()
}

// creationKey is the context key for the request of a creation.
type creationKey struct{}

// Predecessor returns the state of a resource that has managed the object of a creation, if this process has seen one, or else the
// zero value. Unlike [State.Predecessors], it includes secrets.
func Predecessor[S any](ctx context.Context, s *State) (state S) {
	if req, found := ctx.Value(creationKey{}).(p.CreateRequest); found {
		for _, stored := range s.Stored.Like(req.Urn, req.Properties) {
			return adapter.Decode[S](stored)
		}
	}
	return state
}

// PredecessorIn is like [Predecessor] for an object without locations, whose state records the id of its cluster.
func PredecessorIn[S any](ctx context.Context, s *State, clusterID string) (state S) {
	req, found := ctx.Value(creationKey{}).(p.CreateRequest)
	if !found {
		return state
	}
	identity := s.rules.identity(req.Urn, req.Properties)
	candidates := []property.Map{s.Latest.With(identity)[req.Urn]}
	stored := s.Stored.With(identity)
	for _, urn := range slices.Sorted(maps.Keys(stored)) {
		candidates = append(candidates, stored[urn])
	}
	for _, c := range candidates {
		if clusterID != "" && adapter.TextAt(c, "clusterId") == clusterID {
			return adapter.Decode[S](c)
		}
	}
	return state
}
