// Package adapter fills the gaps between the Pulumi engine and package infer. It knows no resource type; each type describes
// itself with [Traits].
package adapter

import (
	"context"
	"encoding/json"
	"fmt"

	p "github.com/pulumi/pulumi-go-provider"
	requests "github.com/pulumi/pulumi-go-provider/middleware/context"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/message/hint"
)

// Traits describes a resource type to the adapters. The zero value suits most types.
type Traits struct {
	// Passive lists the inputs that only affect how a change is made. Editing them causes no update.
	Passive []string
	// DeleteBeforeReplace makes the engine delete a resource before it creates the replacement.
	DeleteBeforeReplace bool
	// MarksUnknowns is true if the outputs of a preview have placeholders for their unknown parts.
	MarksUnknowns bool
	// Batched, if set, reports whether concurrent operations on resources with such inputs share their requests.
	Batched func(inputs property.Map) bool
	// BatchedReads is like Batched, but only for reads.
	BatchedReads bool
	// Import reads an object by its ID. If it is nil, imports are refused.
	Import func(ctx context.Context, req p.ReadRequest, read Read) (p.ReadResponse, error)
}

// Lookup returns the traits of a resource's type.
type Lookup func(resource.URN) Traits

// Read is a provider's handler for reads.
type Read = func(context.Context, p.ReadRequest) (p.ReadResponse, error)

// WithImport passes an import, which is a Read with only an ID, to [Traits.Import].
func WithImport(provider p.Provider, traits Lookup) p.Provider {
	read := provider.Read
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		if req.Inputs.Len()+req.Properties.Len() > 0 {
			return read(ctx, req)
		}
		if handle := traits(req.Urn).Import; handle != nil {
			return handle(ctx, req, read)
		}
		return p.ReadResponse{}, hint.Wrap(fmt.Errorf("a resource of type %s cannot be imported", req.Urn.Type().Name()),
			"declare it instead, which adopts an installation by weir; to adopt another cluster, see docs/adopt.md")
	}
	return provider
}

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
