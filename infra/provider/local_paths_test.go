package provider

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/provision/fleet"
	"weir/provision/release"
)

// projectWithKey returns a directory with the file keys/id_ed25519.
func projectWithKey(t *testing.T, key string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "keys"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "keys", "id_ed25519"), []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func loginIn(dir string) property.Value {
	return property.New(object{
		"address": text("10.0.0.1"), "hostKey": text("ssh-ed25519 AAAA"), "privateKeyFile": text(dir + "/keys/id_ed25519"),
	})
}

func TestDiff_IgnoresLocationOfClone(t *testing.T) {
	clone := projectWithKey(t, "a key")
	rebuilt := fakeBinary(t)
	if err := os.WriteFile(rebuilt, []byte("another program"), 0o755); err != nil {
		t.Fatal(err)
	}
	jobIn := func(dir, binary string) property.Map {
		inputs := validInputs(t, "Job")
		inputs["connection"] = loginIn(dir)
		inputs["binary"] = text(binary)
		return mustCheck(t, "Job", inputs, property.Map{})
	}
	declared := jobIn(clone, fakeBinary(t))
	for _, c := range []struct {
		name, dir, binary string
		want              bool
	}{
		{"on another workstation", filepath.Join(t.TempDir(), "absent"), fakeBinary(t), false},
		{"on this host", projectWithKey(t, "a key"), fakeBinary(t), false},
		{"with another key", projectWithKey(t, "another key"), fakeBinary(t), true},
		{"with another program", clone, rebuilt, true},
	} {
		env := &Env{Fleet: &fleet.Fleet{}, Store: &release.Store{Dir: t.TempDir()}, Options: Options{Project: clone}}
		applied := jobIn(c.dir, c.binary)
		res, err := serveEnv(t.Context(), t, env).Diff(p.DiffRequest{
			ID: "it", Urn: urn("Job"), State: stored("Job", applied), OldInputs: applied, Inputs: declared,
		})
		if err != nil || res.HasChanges != c.want {
			t.Errorf("applied %s: got %+v and %v, want changes: %t", c.name, res, err, c.want)
		}
	}
}

func TestLocalPaths_RefreshAndDeleteUseKeysOfClone(t *testing.T) {
	clone := projectWithKey(t, "a key")
	absent := filepath.Join(t.TempDir(), "absent")
	state := property.NewMap(object{
		"keysDir":        text(absent + "/keys"),
		"privateKeyFile": text(absent + "/keys/id_ed25519"),
		"connection":     property.New(object{"jump": loginIn(absent)}),
		"config":         property.New(object{"privateKeyFile": text(absent + "/keys/id_ed25519")}),
	})
	want := state.Set("keysDir", text(clone+"/keys")).
		Set("privateKeyFile", text(clone+"/keys/id_ed25519")).
		Set("connection", property.New(object{"jump": loginIn(clone)}))
	var deleted property.Map
	provider := withLocalPaths(p.Provider{
		Read: func(_ context.Context, req p.ReadRequest) (p.ReadResponse, error) {
			return p.ReadResponse{Properties: req.Properties}, nil
		},
		Delete: func(_ context.Context, req p.DeleteRequest) error {
			deleted = req.Properties
			return nil
		},
	}, clone)
	res, err := provider.Read(t.Context(), p.ReadRequest{Properties: state})
	if err != nil || !res.Properties.Equals(want) {
		t.Errorf("refresh: got %v and %v, want %v", res.Properties, err, want)
	}
	err = provider.Delete(t.Context(), p.DeleteRequest{Properties: state})
	if got := adapter.TextAt(deleted, "keysDir"); err != nil || got != clone+"/keys" {
		t.Errorf("delete: got the keys in %s and %v, want them in %s", got, err, clone)
	}
}
