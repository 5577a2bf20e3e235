package adapter

import (
	"context"
	"reflect"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// Defaults maps inputs to the values that mean the same as omitting them.
type Defaults map[string]property.Value

// Empty is the default of an input whose zero value, empty list or empty map means the same as omitting it.
var Empty property.Value

// WithFields adds every property of the struct T with the default [Empty].
func (d Defaults) WithFields[T any]() Defaults {
	for f := range reflect.TypeFor[T]().Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("pulumi"), ",")
		d[name] = Empty
	}
	return d
}

func (d Defaults) omit(m property.Map) property.Map {
	for key, value := range d {
		if given, set := m.GetOk(key); set && (given.Equals(value) || (value.IsNull() && isEmpty(given))) {
			m = m.Delete(key)
		}
	}
	return m
}

func isEmpty(v property.Value) bool {
	switch {
	case v.IsArray():
		return v.AsArray().Len() == 0
	case v.IsMap():
		return v.AsMap().Len() == 0
	}
	return v.Equals(property.New("")) || v.Equals(property.New(0.0)) || v.Equals(property.New(false))
}

// WithDefaults makes an input that equals its default the same as an unset one. Such a value is neither compared nor
// stored, so a stack sees no change when a program, or a new version of weir, begins to pass it.
func WithDefaults(provider p.Provider, traits Lookup) p.Provider {
	inner := provider
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		req.Inputs = traits(req.Urn).Defaults.omit(req.Inputs)
		res, err := inner.Check(ctx, req)
		res.Inputs = traits(req.Urn).Defaults.omit(res.Inputs)
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		for _, m := range []*property.Map{&req.State, &req.OldInputs, &req.Inputs} {
			*m = traits(req.Urn).Defaults.omit(*m)
		}
		return inner.Diff(ctx, req)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := inner.Read(ctx, req)
		res.Inputs = traits(req.Urn).Defaults.omit(res.Inputs)
		res.Properties = traits(req.Urn).Defaults.omit(res.Properties)
		return res, err
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := inner.Create(ctx, req)
		res.Properties = traits(req.Urn).Defaults.omit(res.Properties)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := inner.Update(ctx, req)
		res.Properties = traits(req.Urn).Defaults.omit(res.Properties)
		return res, err
	}
	return provider
}
