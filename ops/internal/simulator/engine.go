package simulator

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider"
	"weir/ops/internal/drive/state"
)

// This file stands in for the Pulumi engine, for a stack whose only resources are the brokers and ZooKeeper. The real
// engine takes longer to start than a whole simulated run.

const (
	stackName = "sim"
	kafkaType = "weir:index:Kafka"
	kafkaURN  = resource.URN("urn:pulumi:" + stackName + "::weir::" + kafkaType + "::kafka")
)

// providerContext returns a context with the values that the provider's gRPC server adds, whose keys are not exported.
var providerContext = sync.OnceValue(func() (captured context.Context) {
	server, _ := p.RawServer(provider.Name, provider.Version, p.Provider{Cancel: func(ctx context.Context) error {
		captured = ctx
		return nil
	}})(nil)
	_, _ = server.Cancel(context.Background(), nil)
	return captured
})

// stored is a resource in the stack's state. It is empty before the first update.
type stored struct {
	urn             resource.URN
	inputs, outputs property.Map
	// failed is true if the resource has an initialization error, which makes the engine update it without a diff.
	failed bool
}

func (s stored) exists() bool { return s.outputs.Len() > 0 }

// refresh returns the resource as the provider reads it.
func (s stored) refresh(ctx context.Context, weir p.Provider) (stored, error) {
	if !s.exists() {
		return s, nil
	}
	read, err := weir.Read(ctx, p.ReadRequest{ID: s.urn.Name(), Urn: s.urn, Properties: s.outputs, Inputs: s.inputs})
	if err != nil && read.PartialState == nil {
		return s, err
	}
	return stored{s.urn, read.Inputs, read.Properties, read.PartialState != nil}, nil
}

// check returns the inputs of an update, and whether the engine would make it.
func (s stored) check(ctx context.Context, weir p.Provider, declared property.Map) (inputs property.Map, changes bool, err error) {
	checked, err := weir.Check(ctx, p.CheckRequest{Urn: s.urn, State: s.inputs, Inputs: declared})
	for _, failure := range checked.Failures {
		err = errors.Join(err, errors.New(failure.Property+": "+failure.Reason))
	}
	if err != nil || !s.exists() || s.failed {
		return checked.Inputs, true, err
	}
	diff, err := weir.Diff(ctx, p.DiffRequest{ID: s.urn.Name(), Urn: s.urn, State: s.outputs, OldInputs: s.inputs, Inputs: checked.Inputs})
	return checked.Inputs, diff.HasChanges, err
}

// update creates or updates the resource, and returns the state that the engine would store.
func (s stored) update(ctx context.Context, weir p.Provider, inputs property.Map, preview bool) (stored, error) {
	if !s.exists() {
		created, err := weir.Create(ctx, p.CreateRequest{Urn: s.urn, Properties: inputs, DryRun: preview})
		if err != nil && created.PartialState == nil {
			return s, err
		}
		return stored{s.urn, inputs, created.Properties, err != nil}, err
	}
	updated, err := weir.Update(ctx, p.UpdateRequest{ID: s.urn.Name(), Urn: s.urn, State: s.outputs, OldInputs: s.inputs, Inputs: inputs, DryRun: preview})
	switch {
	case err == nil:
		return stored{urn: s.urn, inputs: inputs, outputs: updated.Properties}, nil
	case updated.PartialState != nil: // the engine keeps the previous inputs
		return stored{s.urn, s.inputs, updated.Properties, true}, errors.New(strings.Join(updated.PartialState.Reasons, "; "))
	}
	return s, err
}

// killed returns the resource that the next run finds if an update with these inputs is killed.
func (s stored) killed(inputs property.Map) stored {
	operation := state.Object{"type": "creating", "resource": state.Object{"urn": string(s.urn), "type": string(s.urn.Type()), "inputs": plain(inputs)}}
	deployment := state.Object{"pending_operations": []any{operation}}
	if s.exists() {
		operation["type"], deployment["resources"] = "updating", []any{s.object()}
	} else {
		s.inputs = inputs
	}
	state.EndPending(deployment)
	outputs := deployment["resources"].([]any)[0].(state.Object)["outputs"].(state.Object)
	s.outputs = resource.FromResourcePropertyMap(resource.NewPropertyMapFromMap(outputs))
	return s
}

func (s stored) object() state.Object {
	return state.Object{"urn": string(s.urn), "type": string(s.urn.Type()), "inputs": plain(s.inputs), "outputs": plain(s.outputs)}
}

// plain converts properties to the values of a state file, without marking the secrets.
func plain(m property.Map) state.Object {
	var reveal func(resource.PropertyValue) (any, bool)
	reveal = func(v resource.PropertyValue) (any, bool) {
		if !v.IsSecret() {
			return nil, false
		}
		return v.SecretValue().Element.MapRepl(nil, reveal), true
	}
	return resource.ToResourcePropertyMap(m).MapRepl(nil, reveal)
}

// state returns the stack's state as ops reads it.
func (s stored) state() state.State {
	s.inputs, s.outputs = property.Map{}, s.outputs.Delete("machines") // the largest properties, which ops does not read
	text, _ := json.Marshal(state.Object{"checkpoint": state.Object{"latest": state.Object{"resources": []any{s.object()}}}})
	parsed, _ := state.Parse(text)
	return parsed
}
