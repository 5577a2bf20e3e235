package program

import (
	"encoding/json"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/applied"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/parse"
)

// outputApplied adds the outputs that record the stack's configuration.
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
	d.Outputs[applied.Output] = pulumi.ToSecret(onSuccess(d, string(text)))
	d.Outputs[applied.DigestOutput] = pulumi.Unsecret(onSuccess(d, record.Digest()))
	return err
}

// onSuccess returns an output that resolves together with the description of the cluster, so a failed update keeps the previous one.
func onSuccess(d *declare.Declaration, value string) pulumi.Output {
	return d.Outputs[Output].ApplyT(func(string) string { return value })
}
