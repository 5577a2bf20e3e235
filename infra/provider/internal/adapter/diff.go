package adapter

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// WithDiff excludes secret markers and passive inputs from diffs, and optionally the SSH credentials, which differ between operators.
// Earlier versions stored some inputs without markers.
//
// Identical inputs do not reach infer, which compares only inputs, but derives the resource's schema again for each request.
func WithDiff(provider p.Provider, traits Lookup, ignoreLogins bool) p.Provider {
	read, diff := provider.Read, provider.Diff
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		res, err := read(ctx, req)
		for _, key := range traits(req.Urn).Passive { // Read takes the inputs from the outputs, which are as old as the last update
			res.Inputs = res.Inputs.Delete(key)
			if given, ok := req.Inputs.GetOk(key); ok {
				res.Inputs = res.Inputs.Set(key, given)
			}
		}
		return res, err
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		t := traits(req.Urn)
		if len(req.IgnoreChanges) == 0 && req.Inputs.Delete(t.Passive...).Equals(req.OldInputs.Delete(t.Passive...)) {
			return p.DiffResponse{}, nil
		}
		for _, m := range []*property.Map{&req.State, &req.OldInputs, &req.Inputs} {
			if *m = WithoutSecrets(m.Delete(t.Passive...)); ignoreLogins {
				*m = withoutLogins(*m)
			}
		}
		res, err := diff(ctx, req)
		res.DeleteBeforeReplace = t.DeleteBeforeReplace
		return res, err
	}
	return provider
}

// loginKeys are the connection properties that vary between operators: the SSH user, keys, agent and proxy.
var loginKeys = []string{
	"privateKey", "passphrase", "privateKeyFile", "passphraseFile", "knownHosts", "revokedHostKeys", "hostKeyAlias",
	"agent", "agentSocket", "identitiesOnly", "user", "proxyAlias",
}

func withoutLogins(m property.Map) property.Map {
	return Transform("", property.New(m), func(key string, v property.Value) property.Value {
		if key != "connection" && key != "jump" || !v.IsMap() {
			return v
		}
		return property.WithGoValue(v, v.AsMap().Delete(loginKeys...))
	}).AsMap()
}
