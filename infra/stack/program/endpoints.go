package program

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/declare"
	"weir/provision/inventory"
	"weir/provision/monitoring"
)

// ListOutput is the name of the stack output that lists the endpoints that weir exported, separated by commas. Their names do not
// show that, because a custom program can use the same ones.
const ListOutput = "weir:outputs"

// endpoints returns the cluster's addresses, by the names of their outputs.
func endpoints(c inventory.Cluster) map[string]string {
	all := map[string]string{}
	if c.Kafka != nil {
		all["bootstrapServers"] = strings.Join(bootstrap(c), ",")
	}
	if c.Published() { // only ops open can reach the pages
		return all
	}
	if i := slices.IndexFunc(c.Jobs, func(j inventory.Job) bool { return j.Page != nil }); i >= 0 {
		all["rankingUrl"] = "http://" + c.Jobs[i].Page.Address + "/"
	}
	if c.Monitoring != nil {
		all["dashboardUrl"] = "http://" + c.Monitoring.Address + monitoring.ConsolePath
	}
	return all
}

// bootstrap returns the addresses for clients of a cluster that has brokers.
func bootstrap(c inventory.Cluster) []string {
	if l := c.PublishedListener(); l != nil {
		return c.BootstrapExternal(*l)
	}
	if c.Kafka.Closed() {
		return c.BootstrapPasswords()
	}
	return c.Bootstrap()
}

// exportEndpoints exports the endpoints and their list. A custom program's output of the same name takes precedence, whether it is
// exported earlier or later.
func exportEndpoints(d *declare.Declaration, values map[string]string) {
	public := func(value string) pulumi.StringOutput {
		return pulumi.Unsecret(onSuccess(d, value)).(pulumi.StringOutput)
	}
	ours := map[string]pulumi.Input{}
	for name, value := range values {
		if _, taken := d.Context.GetCurrentExportMap()[name]; !taken {
			ours[name] = public(value)
			d.Context.Export(name, ours[name])
		}
	}
	d.Context.Export(ListOutput, &finalOutput{StringOutput: public(""), compute: func() pulumi.StringOutput {
		exported := d.Context.GetCurrentExportMap()
		maps.DeleteFunc(ours, func(name string, value pulumi.Input) bool { return exported[name] != value })
		return public(strings.Join(slices.Sorted(maps.Keys(ours)), ","))
	}})
}

// finalOutput is a stack output that is computed after the program has returned. The SDK has no hook for that, and the callback of
// an apply would race with the program's exports. However, the SDK calls ElementType just before it awaits each stack output.
type finalOutput struct {
	pulumi.StringOutput
	compute func() pulumi.StringOutput
	once    sync.Once
}

func (o *finalOutput) ElementType() reflect.Type {
	o.once.Do(func() { o.StringOutput = o.compute() })
	return o.StringOutput.ElementType()
}
