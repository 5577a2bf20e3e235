package provider

import (
	"context"
	"reflect"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/lifecycle"
)

// secretKeys are the properties that are always secret.
var secretKeys = secretInputs()

func secretsOf[T any]() (keys []string) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if f.Tag.Get("provider") == "secret" {
			name, _, _ := strings.Cut(f.Tag.Get("pulumi"), ",")
			keys = append(keys, name)
		}
	}
	return keys
}

// withSecrets marks the secrets in the provider's responses, so that the engine encrypts them in the state.
// infer marks inputs, but drops the markers inside lists in Read and Create responses.
func withSecrets(provider p.Provider) p.Provider {
	check, diff, read, create, update := provider.Check, provider.Diff, provider.Read, provider.Create, provider.Update
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		res.Inputs = markSecrets(res.Inputs)
		return res, err
	}
	// Earlier versions stored some inputs without secret markers. Ignore the markers, so that this does not
	// cause an update.
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		req.State, req.OldInputs, req.Inputs = stripSecretMarkers(req.State), stripSecretMarkers(req.OldInputs), stripSecretMarkers(req.Inputs)
		return diff(ctx, req)
	}
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		res.Inputs, res.Properties = syncSecretMarkers(res.Inputs, res.Properties)
		res.Inputs, res.Properties = markSecrets(res.Inputs), markSecrets(res.Properties)
		return res, err
	}
	provider.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		res, err := create(ctx, req)
		res.Properties = markSecrets(res.Properties)
		return res, err
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		res, err := update(ctx, req)
		res.Properties = markSecrets(res.Properties)
		return res, err
	}
	return provider
}

// syncSecretMarkers copies secret markers between inputs and the outputs that mirror them. After a failed
// change only the outputs are marked, and in state from an earlier version only the inputs may be.
func syncSecretMarkers(inputs, outputs property.Map) (property.Map, property.Map) {
	for key, in := range inputs.All {
		out := outputs.Get(key)
		if !markedByProgram(key, out) || !markedByProgram(key, in) {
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
func markSecrets(m property.Map) property.Map {
	hasProgramSecrets := len(programSecrets(property.New(m), false)) > 0
	return transform("", property.New(m), func(key string, v property.Value) property.Value {
		if key == "before" && v.IsMap() || v.IsString() && slices.Contains(secretKeys, key) || hasProgramSecrets && slices.Contains(derivedKeys, key) {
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
func programSecrets(v property.Value, secret bool) (values []string) {
	secret = secret || v.Secret()
	switch {
	case v.IsMap():
		for key, item := range v.AsMap().All {
			if markedByProgram(key, item) {
				values = append(values, programSecrets(item, secret)...)
			}
		}
	case v.IsArray():
		for _, item := range v.AsArray().All {
			values = append(values, programSecrets(item, secret)...)
		}
	case v.IsString() && secret:
		return []string{v.AsString()}
	}
	return values
}

// markedByProgram reports whether secret markers in the property can only have come from the program. infer
// marks an entire list of servers if one server's connection contains a secret.
func markedByProgram(key string, v property.Value) bool {
	if v.IsArray() && v.AsArray().Len() > 0 {
		v = v.AsArray().Get(0)
	}
	isServer := v.IsMap() && v.AsMap().Get("connection").IsMap()
	return !isServer && !slices.Contains(secretKeys, key) && !slices.Contains(exemptKeys, key)
}

// exemptKeys are the properties that are never copied elsewhere, or that the provider marks itself.
var exemptKeys = []string{"connection", "login", "secrets", lifecycle.MachinesKey, "drift", "before", "applied"}

func stripSecretMarkers(m property.Map) property.Map {
	return transform("", property.New(m), func(_ string, v property.Value) property.Value { return v.WithSecret(false) }).AsMap()
}

// loginKeys are the connection properties that vary between operators: the SSH user, keys and agent.
var loginKeys = []string{"privateKey", "passphrase", "privateKeyFile", "passphraseFile", "knownHosts", "revokedHostKeys", "hostKeyAlias", "agent", "agentSocket", "identitiesOnly", "user"}

// ignoreLogins excludes SSH credentials from diffs. It is used for ops runs, which pass the credentials of the
// current operator.
func ignoreLogins(provider p.Provider) p.Provider {
	diff := provider.Diff
	without := func(m property.Map) property.Map {
		return transform("", property.New(m), func(key string, v property.Value) property.Value {
			if key != "connection" && key != "jump" || !v.IsMap() {
				return v
			}
			return property.WithGoValue(v, v.AsMap().Delete(loginKeys...))
		}).AsMap()
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		req.State, req.OldInputs, req.Inputs = without(req.State), without(req.OldInputs), without(req.Inputs)
		return diff(ctx, req)
	}
	return provider
}
