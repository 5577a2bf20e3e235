package provider

import (
	"context"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
)

func TestDefaults_EqualUnsetInputs(t *testing.T) {
	const urn = "urn:pulumi:s::p::weir:index:Kafka::k"
	provider := adapter.WithDefaults(p.Provider{
		Check: func(_ context.Context, req p.CheckRequest) (p.CheckResponse, error) {
			return p.CheckResponse{Inputs: req.Inputs}, nil
		},
		Diff: func(_ context.Context, req p.DiffRequest) (p.DiffResponse, error) {
			return p.DiffResponse{HasChanges: !req.Inputs.Equals(req.OldInputs)}, nil
		},
	}, registered(t, &Env{}).kinds.traits)
	for _, c := range []struct {
		key       string
		value     property.Value
		isDefault bool
	}{
		{"mode", property.New("zookeeper"), true},
		{"mode", property.New("kraft"), false},
		{"mode", property.New(property.Computed), false},
		{"receipt", property.New(true), true},
		{"receipt", property.New(false), false},
		{"plugins", property.New(property.Array{}), true},
		{"logLevels", property.New(property.Map{}), true},
		{"tls", property.New(property.Map{}), false},
		{"startWaitSeconds", property.New(0.0), true},
		{"startWaitSeconds", property.New(-1.0), false},
		{"requireConfirmation", property.New(false), false},
	} {
		given := property.Map{}.Set(c.key, c.value)
		checked, err := provider.Check(t.Context(), p.CheckRequest{Urn: urn, Inputs: given})
		if err != nil || (checked.Inputs.Len() == 0) != c.isDefault {
			t.Errorf("%v: got the checked inputs %v and %v, want none: %t", given, checked.Inputs, err, c.isDefault)
		}
		diff, err := provider.Diff(t.Context(), p.DiffRequest{Urn: urn, OldInputs: given})
		if err != nil || diff.HasChanges == c.isDefault {
			t.Errorf("%v: got %+v and %v for its removal, want a change: %t", given, diff, err, !c.isDefault)
		}
	}
}
