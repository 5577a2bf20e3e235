package simulator

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource/sig"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/ops/internal/drive/state"
)

// checkpoint is the engine's view of the state file, which the commands also read and edit.
type checkpoint struct {
	file      string
	outputs   state.Object
	resources map[resource.URN]*stored
	// sealed holds the values that are opaque to the commands. Their index in it is their ciphertext in the file.
	sealed *[]property.Value
}

// stored is a resource in the state.
type stored struct {
	inputs, outputs property.Map
	// failed is true if the refresh has returned an initialization error, which makes the engine update it without a diff.
	failed bool
}

func (c *checkpoint) load() error {
	var saved struct {
		Checkpoint struct {
			Latest struct {
				Resources []struct {
					URN             resource.URN
					Inputs, Outputs state.Object
				}
			}
		}
	}
	text, err := os.ReadFile(c.file)
	err, c.resources = errors.Join(err, json.Unmarshal(text, &saved)), map[resource.URN]*stored{}
	for _, r := range saved.Checkpoint.Latest.Resources {
		if r.URN.Type() == state.StackType {
			c.outputs = r.Outputs
		} else {
			c.resources[r.URN] = &stored{inputs: c.decode(r.Inputs).AsMap(), outputs: c.decode(r.Outputs).AsMap()}
		}
	}
	return err
}

func (c *checkpoint) save(pending ...state.Object) error {
	resources := []state.Object{{"urn": urnOf(state.StackType, projectName+"-"+stackName), "type": state.StackType, "outputs": c.outputs}}
	for _, urn := range slices.Sorted(maps.Keys(c.resources)) {
		resources = append(resources, c.object(urn, *c.resources[urn]))
	}
	latest := state.Object{"manifest": state.Object{"time": time.Now()}, "resources": resources, "pending_operations": pending}
	latest["secrets_providers"] = state.Object{"type": "passphrase", "state": state.Object{"salt": salt()}}
	text, err := json.Marshal(state.Object{"version": 3, "checkpoint": state.Object{"latest": latest}})
	// The preflight checks and the journal may be reading the file.
	return errors.Join(err, os.WriteFile(c.file+".new", text, 0o600), os.Rename(c.file+".new", c.file))
}

func (c *checkpoint) object(urn resource.URN, r stored) state.Object {
	return state.Object{"urn": urn, "type": urn.Type(), "inputs": c.encode("", property.New(r.inputs)), "outputs": c.encode("", property.New(r.outputs))}
}

// encode seals the secrets, and for speed also the input "machines", which the commands do not read.
func (c *checkpoint) encode(key string, v property.Value) any {
	switch {
	case v.Secret() || key == "machines":
		*c.sealed = append(*c.sealed, v)
		return state.Object{sig.Key: sig.Secret, "ciphertext": len(*c.sealed) - 1}
	case v.IsMap():
		object := state.Object{}
		for key, item := range v.AsMap().All {
			object[key] = c.encode(key, item)
		}
		return object
	case v.IsArray():
		items := []any{}
		for _, item := range v.AsArray().All {
			items = append(items, c.encode("", item))
		}
		return items
	}
	return resource.ToResourcePropertyValue(v).V
}

func (c *checkpoint) decode(v any) property.Value {
	switch v := v.(type) {
	case state.Object:
		if index, sealed := v["ciphertext"].(float64); sealed {
			return (*c.sealed)[int(index)]
		}
		values := map[string]property.Value{}
		for key, item := range v {
			values[key] = c.decode(item)
		}
		return property.New(values)
	case []any:
		items := make([]property.Value, len(v))
		for i, item := range v {
			items[i] = c.decode(item)
		}
		return property.New(items)
	}
	value, _ := property.Any(v) // JSON has no other types
	return value
}
