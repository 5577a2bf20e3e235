package adapter

import (
	"context"
	"reflect"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// SecretKeys lists the properties that are always secret.
type SecretKeys []string

// SecretsOf returns the properties that a struct tags as secret.
func SecretsOf[T any]() (keys SecretKeys) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if f.Tag.Get("provider") == "secret" {
			name, _, _ := strings.Cut(f.Tag.Get("pulumi"), ",")
			keys = append(keys, name)
		}
	}
	return keys
}

// WithSecrets marks the secrets in the provider's responses, so that the engine encrypts them in the state.
// infer marks inputs, but drops the markers inside lists in Read and Create responses.
func WithSecrets(provider p.Provider, keys SecretKeys) p.Provider {
	check, read, create, update := provider.Check, provider.Read, provider.Create, provider.Update
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		res.Inputs = keys.markSecrets(res.Inputs)
		return res, err
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		res.Inputs, res.Properties = keys.syncSecretMarkers(res.Inputs, res.Properties)
		res.Inputs, res.Properties = keys.markSecrets(res.Inputs), keys.markSecrets(res.Properties)
		return res, err
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := create(ctx, req)
		res.Properties = keys.markSecrets(res.Properties)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(ctx, req)
		res.Properties = keys.markSecrets(res.Properties)
		return res, err
	}
	return provider
}

// syncSecretMarkers copies secret markers between inputs and the outputs that mirror them. After a failed
// change only the outputs are marked, and in state from an earlier version only the inputs may be.
func (keys SecretKeys) syncSecretMarkers(inputs, outputs property.Map) (property.Map, property.Map) {
	for key, in := range inputs.All {
		out := outputs.Get(key)
		if !keys.markedByProgram(key, out) || !keys.markedByProgram(key, in) {
			continue
		}
		if out.HasSecrets() {
			inputs = inputs.Set(key, out)
		} else if in.HasSecrets() {
			outputs = outputs.Set(key, in)
		}
	}
	return inputs, outputs
}

// markSecrets marks the properties that are always secret, and the arguments saved from before an unfinished
// change. If the program marked any input as secret, it also marks the properties that may contain a copy of
// it.
func (keys SecretKeys) markSecrets(m property.Map) property.Map {
	hasProgramSecrets := len(keys.programSecrets(property.New(m), false)) > 0
	return Transform("", property.New(m), func(key string, v property.Value) property.Value {
		if key == "before" && v.IsMap() || v.IsString() && slices.Contains(keys, key) || hasProgramSecrets && slices.Contains(derivedKeys, key) {
			return v.WithSecret(true)
		}
		return v
	}).AsMap()
}

// derivedKeys are the properties that may contain copies of inputs: file contents, broker settings and applied
// topic configs. Their enclosing objects stay in plaintext, because ops reads the state.
var derivedKeys = []string{"content", "found", "expected", "diff", "settings", "applied"}

// programSecrets returns the strings that the program marked as secret, excluding properties that are always
// secret. secret is true if v is nested in a secret value.
func (keys SecretKeys) programSecrets(v property.Value, secret bool) (values []string) {
	secret = secret || v.Secret()
	switch {
	case v.IsMap():
		for key, item := range v.AsMap().All {
			if keys.markedByProgram(key, item) {
				values = append(values, keys.programSecrets(item, secret)...)
			}
		}
	case v.IsArray():
		for _, item := range v.AsArray().All {
			values = append(values, keys.programSecrets(item, secret)...)
		}
	case v.IsString() && secret:
		return []string{v.AsString()}
	}
	return values
}

// markedByProgram reports whether secret markers in the property can only have come from the program. infer
// marks an entire list of servers if one server's connection contains a secret.
func (keys SecretKeys) markedByProgram(key string, v property.Value) bool {
	if v.IsArray() && v.AsArray().Len() > 0 {
		v = v.AsArray().Get(0)
	}
	isServer := v.IsMap() && v.AsMap().Get("connection").IsMap()
	return !isServer && !slices.Contains(keys, key) && !slices.Contains(exemptKeys, key)
}

// MachinesKey is the property with the desired or observed state of each machine.
const MachinesKey = "machines"

// exemptKeys are the properties that are never copied elsewhere, or that the provider marks itself.
var exemptKeys = []string{"connection", "login", "secrets", MachinesKey, "drift", "before", "applied"}
