package adapter

import (
	"context"
	"errors"
	"fmt"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/message/hint"
)

type readsByIDKey struct{}

// ReadsByID reports whether a read is for an object that the stack does not manage, or not yet.
func ReadsByID(ctx context.Context) bool { return ctx.Value(readsByIDKey{}) != nil }

// WithImport completes the reads that have only an ID: an import, an SDK's get, and the refresh of the result of get.
func WithImport(provider p.Provider, traits Lookup) p.Provider {
	read := provider.Read
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		inputsOf := traits(req.Urn).Import
		if inputsOf == nil && req.Inputs.Len()+req.Properties.Len() == 0 {
			return p.ReadResponse{}, hint.Wrap(
				fmt.Errorf("a resource of type %s cannot be imported", req.Urn.Type().Name()),
				"declare it instead, which adopts an installation by weir; to adopt another cluster, see docs/adopt.md")
		}
		if inputsOf == nil || TextAt(req.Inputs, "name") != "" {
			return read(ctx, req)
		}
		inputs, err := inputsOf(req.ID)
		if err != nil {
			return p.ReadResponse{}, err
		}
		ctx = context.WithValue(ctx, readsByIDKey{}, true)
		req.Inputs = inputs
		if req.Properties.Len() > 0 {
			return refreshByID(ctx, req, read)
		}
		req.Properties = inputs
		res, err := read(ctx, req)
		if reason := TextAt(res.Inputs, "unreachable"); reason != "" {
			return p.ReadResponse{}, errors.New(reason)
		}
		if err == nil && res.ID == "" { // the engine would import the zero values that infer adds
			kind := strings.ToLower(req.Urn.Type().Name().String())
			return p.ReadResponse{}, fmt.Errorf("%s %s does not exist", kind, req.ID)
		}
		return res, err
	}
	return provider
}

// refreshByID refreshes a resource that the program only reads, and that therefore has no inputs.
func refreshByID(
	ctx context.Context, req p.ReadRequest, read func(context.Context, p.ReadRequest) (p.ReadResponse, error),
) (p.ReadResponse, error) {
	res, err := read(ctx, req)
	if TextAt(res.Inputs, "unreachable") != "" {
		res.Properties = req.Properties
	}
	res.Inputs = property.Map{}
	return res, err
}
