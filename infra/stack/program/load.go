package program

import (
	"cmp"
	"os"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/component/kafka"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/validate"
)

// load reads the stack's config through the Pulumi SDK, so that `pulumi up` and `ops up` see the same values.
func load(ctx *pulumi.Context, root, state string, without []string) (config.Config, error) {
	cluster, _ := ctx.GetConfig(config.Namespace + config.KeyCluster)
	ports := catalog.Jobs().PortsIn(cmp.Or(state, jobs.LocalStateFile(root, ctx.Project(), ctx.Stack())))
	return Parse(config.Source{Stack: ctx.Stack(), Root: root, Cluster: []byte(cluster), JobPorts: ports, Without: without}, StackSecrets(ctx, root))
}

// Parse parses and validates a cluster's config on this host, and adds the secrets that it needs from c.
func Parse(src config.Source, c Secrets) (config.Config, error) {
	src.Exists = config.Readable
	src.Home, _ = os.UserHomeDir() // if there is no home directory, the parser reports any path that uses ~
	for _, key := range config.SecretKeys() {
		if c.Has(key) { // only the parsed config shows whether the value is needed
			src.Secrets.Put(key, config.NewSecret(config.Redacted))
		}
	}
	parsed, err := parse.Cluster(src)
	if err != nil {
		return parsed, err
	}
	values := map[string]string{}
	for _, key := range catalog.UsedSecrets(parsed) {
		if values[key], err = c.Get(key); err != nil {
			return parsed, err
		}
		parsed.Secrets.Put(key, config.NewSecret(values[key]))
	}
	if parsed.Kafka != nil {
		parsed.KafkaSecrets = map[string]config.Secret{}
		for _, name := range parsed.Kafka.Secrets {
			parsed.KafkaSecrets[name] = config.NewSecret(values[config.KeyKafka+name])
		}
		check := validate.Checker{Config: &parsed}
		kafka.CheckSecrets(&check, parsed.Kafka)
		if err := check.Problems.Err(); err != nil {
			return parsed, err
		}
	}
	parsed.Passwords = map[string]config.Secret{}
	for name := range parsed.Users {
		if v := values[config.KeyPassword+name]; v != "" {
			parsed.Passwords[name] = config.NewSecret(v)
		}
	}
	err = catalog.LoadSecrets(&parsed, values)
	return parsed, err
}
