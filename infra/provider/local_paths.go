package provider

import (
	"context"
	"os"
	"path/filepath"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/provision/workstation/relocate"
)

// withLocalPaths lets a state be used from any clone. The state has the absolute paths of the last update, and
// programs need absolute paths in the outputs. The provider therefore redirects stored paths to this host's copies, and
// a refresh saves the result.
func withLocalPaths(provider p.Provider, project string) p.Provider {
	home, _ := os.UserHomeDir() // without one, only the project is searched
	local := localPaths{relocate.New(project, home)}
	read, diff, update, remove := provider.Read, provider.Diff, provider.Update, provider.Delete
	provider.Read = func(ctx context.Context, req p.ReadRequest) (p.ReadResponse, error) {
		req.Inputs = local.all(req.Inputs)
		req.Properties = local.all(req.Properties)
		return read(ctx, req)
	}
	provider.Diff = func(ctx context.Context, req p.DiffRequest) (p.DiffResponse, error) {
		if req.Inputs.Equals(req.OldInputs) {
			return diff(ctx, req)
		}
		// A stored keysDir stays. Without a refresh, only an update gives the Machine's outputs this host's paths.
		req.State = withoutSoftwareDirs(local.logins(req.State))
		req.OldInputs = withoutSoftwareDirs(local.logins(req.OldInputs))
		req.Inputs = withoutSoftwareDirs(local.all(req.Inputs))
		return diff(ctx, req)
	}
	provider.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		req.State = local.all(req.State)
		req.OldInputs = local.all(req.OldInputs)
		return update(ctx, req)
	}
	provider.Delete = func(ctx context.Context, req p.DeleteRequest) error {
		req.Properties = local.all(req.Properties)
		req.OldInputs = local.all(req.OldInputs)
		return remove(ctx, req)
	}
	return provider
}

type localPaths struct{ *relocate.Finder }

// all relocates the files of every connection, and a Machine's keys.
func (l localPaths) all(m property.Map) property.Map {
	return l.files(changeText(l.logins(m), "keysDir", l.keysDir))
}

// logins relocates the files of every connection.
func (l localPaths) logins(m property.Map) property.Map {
	return adapter.Transform("", property.New(m), func(key string, v property.Value) property.Value {
		if (key != "connection" && key != "jump") || !v.IsMap() {
			return v
		}
		return property.WithGoValue(v, l.files(v.AsMap()))
	}).AsMap()
}

func (l localPaths) files(m property.Map) property.Map {
	for _, key := range []string{"privateKeyFile", "passphraseFile", "knownHosts", "revokedHostKeys"} {
		m = changeText(m, key, l.Files)
	}
	return m
}

// keysDir identifies a keys directory by its private key.
func (l localPaths) keysDir(stored string) string {
	key, _ := MachineArgs{KeysDir: stored}.spec().Client()
	local := l.File(key)
	if local == key {
		return stored
	}
	return filepath.Dir(local)
}

// withoutSoftwareDirs reduces the paths of software to their file names. The input digest covers their contents.
func withoutSoftwareDirs(m property.Map) property.Map {
	for _, key := range []string{"binary", "jar", "packages"} {
		m = changeText(m, key, filepath.Base)
	}
	if release := m.Get("release"); release.IsMap() {
		m = m.Set("release", property.WithGoValue(release, changeText(release.AsMap(), "archive", filepath.Base)))
	}
	return m
}

// changeText applies change to a property, if that is a known string.
func changeText(m property.Map, key string, change func(string) string) property.Map {
	v := m.Get(key)
	if !v.IsString() {
		return m
	}
	changed := change(v.AsString())
	if changed == v.AsString() {
		return m
	}
	return m.Set(key, property.WithGoValue(v, changed))
}
