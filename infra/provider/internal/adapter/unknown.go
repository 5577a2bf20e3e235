package adapter

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/stack/unknown"
)

// WithUnknowns turns the placeholders of a component resource back into unknown values, before the engine diffs and
// displays the inputs. It also tells a preview which inputs are unknown, because infer decodes them as zero values.
func WithUnknowns(provider p.Provider, traits Lookup) p.Provider {
	check, create, update := provider.Check, provider.Create, provider.Update
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		req.Inputs = PlaceholdersToUnknown(req.Inputs)
		res, err := check(ctx, req)
		checked := PlaceholdersToUnknown(res.Inputs) // Check may compute an input from an unknown one
		res.Inputs = restoreUnknowns(property.New(req.Inputs), property.New(checked)).AsMap()
		return res, err
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := create(withUnknownInputs(ctx, req.Properties), req)
		if req.DryRun && !traits(req.Urn).MarksUnknowns {
			res.Properties = previewOutputs(res.Properties, req.Properties, property.Map{})
		}
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(withUnknownInputs(ctx, req.Inputs), req)
		if req.DryRun && !traits(req.Urn).MarksUnknowns {
			res.Properties = previewOutputs(res.Properties, req.Inputs, req.State)
		}
		return res, err
	}
	return provider
}

// previewOutputs makes an output unknown unless it repeats an input or keeps its stored value. An unknown output previews a
// change of every resource that uses it, but a new value, such as a generated CA, can be another one in the update.
func previewOutputs(outputs, inputs, state property.Map) property.Map {
	inputs, state = WithoutSecrets(inputs), WithoutSecrets(state)
	for key, v := range WithoutSecrets(outputs).All {
		if input := inputs.Get(key); !v.Equals(input) && (input.HasComputed() || !v.Equals(state.Get(key))) {
			outputs = outputs.Set(key, property.WithGoValue(outputs.Get(key), property.Computed))
		}
	}
	return outputs
}

// PlaceholdersToUnknown makes each string unknown that contains a placeholder.
func PlaceholdersToUnknown(inputs property.Map) property.Map {
	return Transform("", property.New(inputs), func(_ string, v property.Value) property.Value {
		if v.IsString() && unknown.In(v.AsString()) {
			return property.WithGoValue(v, property.Computed)
		}
		return v
	}).AsMap()
}

// restoreUnknowns makes the values in checked unknown that are unknown in given. infer returns zero values for those
// that are nested deeply, such as the address in a broker's connection.
func restoreUnknowns(given, checked property.Value) property.Value {
	switch {
	case !given.HasComputed():
	case given.IsComputed() && !checked.IsMap() && !checked.IsArray(): // Check keeps the previous value of some computed inputs
		return property.WithGoValue(checked, property.Computed)
	case given.IsMap() && checked.IsMap():
		m := checked.AsMap()
		for key, v := range given.AsMap().All {
			if decoded, found := m.GetOk(key); found {
				m = m.Set(key, restoreUnknowns(v, decoded))
			} else if v.IsComputed() { // infer can omit an unknown list, even a required one
				m = m.Set(key, v)
			}
		}
		return property.WithGoValue(checked, m)
	case given.IsArray() && checked.IsArray() && given.AsArray().Len() == checked.AsArray().Len():
		items := checked.AsArray().AsSlice()
		for i, v := range items {
			items[i] = restoreUnknowns(given.AsArray().Get(i), v)
		}
		return property.WithGoValue(checked, property.NewArray(items))
	}
	return checked
}

type unknownInputsKey struct{}

// withUnknownInputs returns a context that tells a preview which of the request's inputs are unknown.
func withUnknownInputs(ctx context.Context, inputs property.Map) context.Context {
	return context.WithValue(ctx, unknownInputsKey{}, inputs)
}

// UnknownInputs returns the names of the request's top-level inputs that contain an unknown value.
func UnknownInputs(ctx context.Context) []string { return inputsWith(ctx, property.Value.HasComputed) }

// HasWhollyUnknownInput reports whether a top-level input is unknown as a whole, and so looks as if it were omitted.
func HasWhollyUnknownInput(ctx context.Context) bool {
	return len(inputsWith(ctx, property.Value.IsComputed)) > 0
}

func inputsWith(ctx context.Context, matches func(property.Value) bool) (names []string) {
	inputs, _ := ctx.Value(unknownInputsKey{}).(property.Map)
	for name, v := range inputs.All {
		if matches(v) {
			names = append(names, name)
		}
	}
	return names
}
