package provider

import (
	"context"
	"errors"
	"fmt"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/kafka"
	"weir/provision/message/hint"
)

// withImport reads a topic by its name, and refuses to import any other resource. An import is a Read with only an ID.
func withImport(provider p.Provider) p.Provider {
	read := provider.Read
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		if req.Inputs.Len()+req.Properties.Len() > 0 {
			return read(ctx, req)
		}
		if kind := req.Urn.Type().Name(); kind != "Topic" {
			return p.ReadResponse{}, hint.Wrap(fmt.Errorf("a resource of type %s cannot be imported", kind),
				"declare it instead, which adopts an installation by weir; to adopt another cluster, see docs/adopt.md")
		}
		if problems := kafka.ValidateTopic(kafka.Topic{Name: req.ID, Partitions: 1, ReplicationFactor: 1}, 1, kafka.Newest); len(problems) > 0 {
			return p.ReadResponse{}, errors.New(problems[0].Message)
		}
		req.Inputs = property.NewMap(map[string]property.Value{"name": property.New(req.ID), "partitions": property.New(0.0), "replicationFactor": property.New(0.0)})
		req.Properties = req.Inputs
		res, err := read(ctx, req)
		if reason := textAt(res.Inputs, "unreachable"); reason != "" {
			return p.ReadResponse{}, errors.New(reason)
		} else if err == nil && res.ID == "" { // the engine would import the zero values that infer adds
			return p.ReadResponse{}, fmt.Errorf("topic %s does not exist", req.ID)
		}
		return res, err
	}
	return provider
}
