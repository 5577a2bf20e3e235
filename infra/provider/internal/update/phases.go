package update

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
)

type urnKey struct{}

// URN returns the resource of a request, which infer does not reveal.
func URN(ctx context.Context) resource.URN {
	urn, _ := ctx.Value(urnKey{}).(resource.URN)
	return urn
}

// Scope returns [ScopeOf] the resource of a request.
func Scope(ctx context.Context) string {
	if urn := URN(ctx); urn != "" {
		return ScopeOf(urn)
	}
	return ""
}

// WithPhases records the outcome of each request for the phases of the update, and applies [Rules.Diff]. All resources of a cluster
// have the same provider, and the program declares a phase only after the resources that precede it.
func WithPhases(provider p.Provider, s *State) p.Provider {
	read, diff, create, update, remove := provider.Read, provider.Diff, provider.Create, provider.Update, provider.Delete
	about := func(ctx context.Context, urn resource.URN) context.Context {
		return context.WithValue(ctx, urnKey{}, urn)
	}
	changed := func(urn resource.URN, outputs property.Map) {
		s.Latest.Add(urn, outputs)
		s.changed.Store(ScopeOf(urn), true)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		return read(about(ctx, req.Urn), req)
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		if !s.Declared.Has(req.Urn, req.Inputs) { // a refresh diffs too
			return diff(ctx, req)
		}
		s.Latest.Add(req.Urn, req.State)
		if decide := s.rules.of(req.Urn).Diff; decide != nil {
			return decide(about(ctx, req.Urn), req, diff)
		}
		return diff(ctx, req)
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := create(about(ctx, req.Urn), req)
		changed(req.Urn, res.Properties)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(about(ctx, req.Urn), req)
		changed(req.Urn, res.Properties)
		return res, err
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		if s.rules.of(req.Urn).Locations == nil {
			return nil
		}
		ctx = about(ctx, req.Urn)
		if err := remove(ctx, req); err != nil {
			return err
		}
		if work, found := s.postponed.Load(Scope(ctx)); found && work.isDueAfter(s.rules.identity(req.Urn, req.Properties)) {
			return adapter.Formatted(work.Run(ctx))
		}
		return nil
	}
	return provider
}

// Changed reports whether the update has created or updated a resource in the scope of a request.
func (s *State) Changed(ctx context.Context) bool {
	changed, _ := s.changed.Load(Scope(ctx))
	return changed
}

// ErrNotChecked means that the update skips the source of a phase, as --target can.
var ErrNotChecked = errors.New("this update does not include")

// Inputs passes values from resources to a later phase. Each source stores one under its identity when it is checked.
type Inputs[T any] struct{ Map[Identity, T] }

// From returns the value of a source. The error is [ErrNotChecked] if the engine has not checked it.
func (in *Inputs[T]) From(s *State, source Identity) (T, error) {
	value, found := in.Load(source)
	switch {
	case found:
		return value, nil
	case len(s.Declared.With(source)) == 0:
		return value, fmt.Errorf("%w the %s resource of %s", ErrNotChecked, source.Kind, source.Name)
	}
	return value, fmt.Errorf("the %s resource of %s was checked, but supplied no input for this phase", source.Kind, source.Name)
}

// Postponed is work that the last of some deletions runs. Its failure keeps that resource in the state.
type Postponed struct {
	Awaited []Identity
	// DeletedWith is the kind of the resource whose deletion replaces all awaited ones.
	DeletedWith Kind
	Run         func(context.Context) error

	mu sync.Mutex
}

// Postpone schedules work in the scope of a request.
func (s *State) Postpone(ctx context.Context, work *Postponed) { s.postponed.Store(Scope(ctx), work) }

// isDueAfter records a deletion, and reports whether it was the last awaited one.
func (w *Postponed) isDueAfter(removed Identity) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := len(w.Awaited)
	w.Awaited = slices.DeleteFunc(w.Awaited, func(i Identity) bool { return i == removed || removed.Kind == w.DeletedWith })
	return before > 0 && len(w.Awaited) == 0
}
