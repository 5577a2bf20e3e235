package clusterresource

import (
	"encoding/json"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/applied"
	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
)

const clusterKey = config.Namespace + config.KeyCluster

// record returns the inputs in the form of a stack's applied configuration.
func (in *inputs) record() applied.Record {
	return applied.Record{Version: applied.Version, Config: map[string]json.RawMessage{clusterKey: in.given}, Secrets: in.secrets}
}

// recordAfter returns the output for ops repair. It resolves together with the inventory, so a failed update keeps the previous one.
func (in *inputs) recordAfter(inventory pulumi.Input) pulumi.Output {
	return pulumi.ToSecret(pulumi.All(inventory).ApplyT(func([]any) (string, error) {
		text, err := json.Marshal(in.record())
		return string(text), err
	}))
}

// AppliedInputs returns the inputs that an update has recorded. Only the SSH login comes from the program's current inputs, if
// those are valid and known.
func AppliedInputs(r applied.Record, current property.Map) (property.Map, error) {
	if in, err := readInputs(current); err == nil && len(in.unknown) == 0 {
		r = r.WithLogin(in.record())
	}
	return recordedInputs(r)
}

// AppliedConfig returns the config of the inputs that an update has recorded for the named resource. As in a parsed
// stack file, the SSH secrets are placeholders. stateFile has the ports of the jobs.
func AppliedConfig(r applied.Record, name, stateFile string, src config.Source) (config.Config, error) {
	given, err := recordedInputs(r)
	if err != nil {
		return config.Config{}, err
	}
	in, err := readInputs(given)
	if err != nil {
		return config.Config{}, err
	}
	for _, key := range config.SecretKeys() {
		if in.secrets[key] != "" {
			src.Secrets.Put(key, config.NewSecret(config.Redacted))
		}
	}
	src.Stack = defaultName(name, src.Stack)
	src.Cluster = in.cluster
	src.JobPorts = catalog.Jobs().PortsOfCluster(stateFile, name, in.name)
	src.Unpinned = true
	return parse.Cluster(src)
}

func recordedInputs(r applied.Record) (property.Map, error) {
	var all map[string]any
	if err := json.Unmarshal(r.Config[clusterKey], &all); err != nil {
		return property.Map{}, err
	}
	secrets := map[string]property.Value{}
	for key, value := range r.Secrets {
		secrets[key] = property.New(value)
	}
	return resource.FromResourcePropertyMap(resource.NewPropertyMapFromMap(all)).Set(SecretsKey, property.New(secrets)), nil
}
