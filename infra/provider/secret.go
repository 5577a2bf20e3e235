package provider

import (
	"context"
	"reflect"
	"slices"
	"strings"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// secretKeys are the properties that are always secret.
var secretKeys = slices.Concat(secretsOf[Connection](), secretsOf[SparkArgs]())

func secretsOf[T any]() (keys []string) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		if f.Tag.Get("provider") == "secret" {
			name, _, _ := strings.Cut(f.Tag.Get("pulumi"), ",")
			keys = append(keys, name)
		}
	}
	return keys
}

// withSecrets has the provider mark what is secret in its answers: the engine encrypts that in the state.
// infer marks inputs, and loses marks within lists where it answers what was read or made.
func withSecrets(provider p.Provider) p.Provider {
	check, diff, read, create, update := provider.Check, provider.Diff, provider.Read, provider.Create, provider.Update
	provider.Check = func(ctx context.Context, req p.CheckRequest) (p.CheckResponse, error) {
		res, err := check(ctx, req)
		res.Inputs = markSecrets(res.Inputs)
		return res, err
	}
	// Earlier versions stored some inputs without their marks, which is nothing to change on a machine.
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

// alike gives inputs the marks of the outputs that repeat them, and the other way round. Only the outputs
// have those of a change that failed, and only the inputs those that an earlier version did not store.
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

// keepSecret marks what is always secret, and the arguments from before an unfinished change. Where a
// program has marked something itself, the texts that may repeat it are marked, too.
func markSecrets(m property.Map) property.Map {
	hasProgramSecrets := len(programSecrets(property.New(m), false)) > 0
	return transform("", property.New(m), func(key string, v property.Value) property.Value {
		if key == "before" && v.IsMap() || v.IsString() && slices.Contains(secretKeys, key) || hasProgramSecrets && slices.Contains(derivedKeys, key) {
			return v.WithSecret(true)
		}
		return v
	}).AsMap()
}

// repeating are the properties that repeat inputs: texts of files, settings of brokers, and what was
// applied to a topic. What is around them stays readable, as ops reads the state.
var derivedKeys = []string{"content", "found", "expected", "diff", "settings", "applied"}

// ownSecrets returns the texts that a program has marked as secret, without those that always are. secret
// says that v is in something marked.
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

// marksOwn says that what is marked in a property was marked by the program. infer marks a whole list of
// servers if the connection of one has a secret.
func markedByProgram(key string, v property.Value) bool {
	if v.IsArray() && v.AsArray().Len() > 0 {
		v = v.AsArray().Get(0)
	}
	isServer := v.IsMap() && v.AsMap().Get("connection").IsMap()
	return !isServer && !slices.Contains(secretKeys, key) && !slices.Contains(exemptKeys, key)
}

// apart are the properties that nothing repeats, and those that the provider marks itself.
var exemptKeys = []string{"connection", "login", "secrets", machinesKey, "drift", "before", "applied"}

func stripSecretMarkers(m property.Map) property.Map {
	return transform("", property.New(m), func(_ string, v property.Value) property.Value { return v.WithSecret(false) }).AsMap()
}

// loginKeys names the properties of a connection that differ between people: the user, keys and agents.
var loginKeys = []string{"privateKey", "passphrase", "privateKeyFile", "passphraseFile", "knownHosts", "revokedHostKeys", "hostKeyAlias", "agent", "agentSocket", "identitiesOnly", "user"}

// ignoreLogins returns a provider for which a different login is no change. It is for runs of ops, which pass the login
// of whoever runs it.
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

// changed returns a value after change was applied to it and to all that is in it, each with its key.
// The items of a list have the list's.
func transform(key string, v property.Value, change func(key string, v property.Value) property.Value) property.Value {
	switch {
	case v.IsMap():
		m := v.AsMap()
		for k, item := range m.All {
			m = m.Set(k, transform(k, item, change))
		}
		v = property.WithGoValue(v, m)
	case v.IsArray():
		a := v.AsArray().AsSlice()
		for i := range a {
			a[i] = transform(key, a[i], change)
		}
		v = property.WithGoValue(v, property.NewArray(a))
	}
	return change(key, v)
}
