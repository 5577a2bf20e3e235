// Package adapter fills the gaps between the Pulumi engine and package infer. It knows no resource type; each type describes
// itself with [Traits].
package adapter

import (
	"context"
	"encoding/json"

	p "github.com/pulumi/pulumi-go-provider"
	requests "github.com/pulumi/pulumi-go-provider/middleware/context"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// Traits describes a resource type to the adapters. The zero value suits most types.
type Traits struct {
	// Passive lists the inputs that only affect how a change is made. Editing them causes no update.
	Passive []string
	// Defaults lists the inputs that a stack may pass or omit without a change.
	Defaults Defaults
	// DeleteBeforeReplace makes the engine delete a resource before it creates the replacement.
	DeleteBeforeReplace bool
	// MarksUnknowns is true if the outputs of a preview have placeholders for their unknown parts.
	MarksUnknowns bool
	// Batched, if set, reports whether concurrent operations on resources with such inputs share their requests.
	Batched func(inputs property.Map) bool
	// BatchedReads is like Batched, but only for reads.
	BatchedReads bool
	// Import returns the inputs with which Read finds an object by its ID. If it is nil, imports are refused.
	// An importable type has the input name, and the input unreachable, which holds the reason for a failed read.
	Import func(id string) (property.Map, error)
}

// Lookup returns the traits of a resource's type.
type Lookup func(resource.URN) Traits

// WithSchema makes the provider serve a schema.
func WithSchema(provider p.Provider, schema []byte, version string) p.Provider {
	provider.GetSchema = func(context.Context, p.GetSchemaRequest) (p.GetSchemaResponse, error) {
		var all map[string]any
		if err := json.Unmarshal(schema, &all); err != nil {
			return p.GetSchemaResponse{}, err
		}
		all["version"] = version
		text, err := json.Marshal(all)
		return p.GetSchemaResponse{Schema: string(text)}, err
	}
	return provider
}

// WithContext passes the context of each request through prepare.
func WithContext(provider p.Provider, prepare func(context.Context) context.Context) p.Provider {
	return requests.Wrap(provider, prepare)
}
