package clusterresource

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/stack/config"
	"weir/infra/stack/program"
	"weir/infra/stack/unknown"
	"weir/provision/problem"
)

// The inputs that the stack file does not have. All others are the keys under weir:cluster.
const (
	// SecretsKey is a top-level input, InstanceIDKey belongs to a machine, and TrustKey to the ssh section.
	SecretsKey    = "secrets"
	InstanceIDKey = "instanceId"
	TrustKey      = "trustOnFirstUse"
)

// inputs holds the inputs of a Cluster resource, with a placeholder for each unknown value.
type inputs struct {
	// given has all inputs but the secrets, and cluster is the equivalent value of weir:cluster. Both are JSON.
	given, cluster []byte
	// name is the cluster's name, or "" for the default.
	name string
	// unknown lists the paths of the placeholders.
	unknown []string
	// instanceIDs is keyed by machine name.
	instanceIDs     map[string]string
	trustOnFirstUse bool
	secrets         map[string]string

	// rounded holds warnings.
	problems, rounded problem.List
}

// readInputs separates the keys of the stack file from the other inputs. It leaves their validation to the parser.
func readInputs(given property.Map) (*inputs, error) {
	in := &inputs{instanceIDs: map[string]string{}, secrets: map[string]string{}}
	in.readSecrets(given.Get(SecretsKey))
	cluster := in.plain("", property.New(given.Delete(SecretsKey))).(map[string]any)
	var err error
	if in.given, err = json.Marshal(cluster); err != nil {
		return nil, err
	}
	in.name, _ = cluster["name"].(string)
	if ssh, ok := cluster["ssh"].(map[string]any); ok && ssh[TrustKey] != nil {
		if in.trustOnFirstUse, ok = ssh[TrustKey].(bool); !ok {
			in.problems.Add("ssh."+TrustKey, "must be true or false, and known during the preview")
		}
		delete(ssh, TrustKey)
	}
	machines, _ := cluster["machines"].([]any)
	for i, item := range machines {
		if m, ok := item.(map[string]any); ok && m[InstanceIDKey] != nil {
			name, _ := m["name"].(string)
			in.instanceIDs[name] = in.text(fmt.Sprintf("machines[%d].%s", i, InstanceIDKey), m[InstanceIDKey])
			delete(m, InstanceIDKey)
		}
	}
	if in.cluster, err = json.Marshal(cluster); err != nil {
		return nil, err
	}
	return in, in.problems.Err()
}

// missingInstanceIDs reports the machines without an instance id. A new VM at the same address would bypass the checks
// for a replacement.
func (in *inputs) missingInstanceIDs(machines []config.Machine) (problems problem.List) {
	for i, m := range machines {
		if !m.Container && in.instanceIDs[m.Name] == "" {
			problems.Add(fmt.Sprintf("machines[%d].%s", i, InstanceIDKey), "is required to detect a replacement of %s; "+
				"pass the VM's id, or any constant for a physical machine (docs/pulumi-cluster.md#replace-a-machine)",
				m.Name)
		}
	}
	return problems
}

func (in *inputs) readSecrets(v property.Value) {
	if !v.IsMap() {
		if !v.IsNull() {
			in.problems.Add(SecretsKey, "must be a map whose keys are known during the preview")
		}
		return
	}
	for key, value := range v.AsMap().AllStable {
		if path := config.JoinPath(SecretsKey, key); !value.IsNull() {
			in.secrets[key] = in.text(path, in.plain(path, value.WithSecret(false)))
		}
	}
}

// text returns a string input. Pulumi YAML also passes numbers for strings.
func (in *inputs) text(path string, v any) string {
	switch v := v.(type) {
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	in.problems.Add(path, "must be a string")
	return ""
}

// plain converts an input to the types of encoding/json. Null values are omitted, like the keys that a program does
// not set.
func (in *inputs) plain(path string, v property.Value) any {
	if v.Secret() {
		in.problems.Add(path, "is a secret, but would be stored in plaintext; pass credentials in %s, or mark the value as not secret (docs/pulumi-cluster.md#secrets)", SecretsKey)
		return nil
	}
	switch {
	case v.IsComputed():
		in.unknown = append(in.unknown, path)
		return unknown.Placeholder(len(in.unknown))
	case v.IsMap():
		all := map[string]any{}
		for key, item := range v.AsMap().AllStable {
			if value := in.plain(config.JoinPath(path, key), item); value != nil {
				all[key] = value
			}
		}
		return all
	case v.IsArray():
		all := []any{}
		for i, item := range v.AsArray().All {
			all = append(all, in.plain(fmt.Sprintf("%s[%d]", path, i), item))
		}
		return all
	case v.IsString():
		return v.AsString()
	case v.IsNumber():
		if warning := problem.Rounded(v.AsNumber()); warning != "" {
			in.rounded.Add(path, "%s", warning)
		}
		return v.AsNumber()
	case v.IsBool():
		return v.AsBool()
	case !v.IsNull():
		in.problems.Add(path, "is a resource, an asset or an archive; pass one of its string outputs instead")
	}
	return nil
}

// secretSource looks up a secret in the resource's inputs, and then in the stack's config.
type secretSource struct {
	inputs map[string]string
	stack  program.Secrets
	used   []string
}

func (s *secretSource) Has(key string) bool {
	s.used = append(s.used, key)
	if value, set := s.inputs[key]; set {
		return value != ""
	}
	return s.stack.Has(key)
}

func (s *secretSource) Get(key string) (string, error) {
	s.used = append(s.used, key)
	if value, set := s.inputs[key]; set {
		return value, nil
	}
	return s.stack.Get(key)
}

// unused returns a problem for each secret input that the cluster did not look up, because it is probably misspelled.
func (s *secretSource) unused() (problems problem.List) {
	for _, key := range slices.Sorted(maps.Keys(s.inputs)) {
		if slices.Contains(s.used, key) {
			continue
		}
		advice := "remove it, or declare the user or setting that it belongs to"
		if near := problem.Nearest(key, s.used); near != "" {
			advice = "did you mean " + near + "?"
		}
		problems.Add(config.JoinPath(SecretsKey, key), "is not used by this cluster; %s", advice)
	}
	return problems
}
