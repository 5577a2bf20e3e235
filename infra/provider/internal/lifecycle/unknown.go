package lifecycle

import (
	"context"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// UnknownPlan replaces the plan of a resource whose inputs are not all known.
const UnknownPlan = "the plan for this resource depends on other resources that do not exist yet"

type unknownInputsKey struct{}

// WithUnknownInputs returns a context that tells a preview which of the request's inputs are unknown.
func WithUnknownInputs(ctx context.Context, inputs property.Map) context.Context {
	return context.WithValue(ctx, unknownInputsKey{}, inputs)
}

// UnknownInputs returns the names of the request's top-level inputs that contain an unknown value.
func UnknownInputs(ctx context.Context) []string { return inputsWith(ctx, property.Value.HasComputed) }

// hasWhollyUnknownInput reports whether a top-level input is unknown as a whole, and so looks as if it were omitted.
func hasWhollyUnknownInput(ctx context.Context) bool {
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

// hasUnknowns reports whether Check could not compute the desired state because an input depends on resources
// that do not exist yet. A preview cannot plan anything in that case.
func hasUnknowns(c Component) bool {
	s := c.Software()
	return *c.shown() == nil || s != nil && *s.Digest == nil
}
