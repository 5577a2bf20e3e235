package program

import (
	"encoding/json"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/applied"
	"weir/infra/internal/config"
	"weir/infra/internal/declare"
	"weir/infra/internal/parse"
)

// outputApplied adds the outputs that record the stack's configuration. They resolve together with the description of the
// cluster, so a failed update keeps the previous ones.
func outputApplied(d *declare.Declaration) error {
	lookup := func(key string) (string, bool) {
		value, _ := d.Context.GetConfig(config.Namespace + key)
		return value, d.Context.IsConfigSecret(config.Namespace + key)
	}
	cluster, _ := lookup(config.KeyCluster)
	cluster, err := parse.Merged(cluster, d.Config.Included)
	if err != nil {
		return err
	}
	record := applied.New(d.Config, cluster, lookup)
	text, err := json.Marshal(record)
	onSuccess := func(value string) pulumi.Output {
		return d.Outputs[Output].ApplyT(func(string) string { return value })
	}
	d.Outputs[applied.Output] = pulumi.ToSecret(onSuccess(string(text)))
	d.Outputs[applied.DigestOutput] = pulumi.Unsecret(onSuccess(record.Digest()))
	return err
}
