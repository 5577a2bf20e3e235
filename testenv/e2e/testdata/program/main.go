// Command program is the Pulumi program of the tests that use only the Pulumi CLI. It declares what program.json describes.
// In the stack named application, it declares the topics in topics.json instead, and in the stack named team, the
// topics and users in team.json.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

// description has the fields of programFile in package e2e, which documents them.
type description struct {
	Network, Resource, Suffix, Topic       string
	ClientTopic                            string
	Machines                               int
	Cluster                                map[string]any
	OwnProvider, DeleteBeforeReplace, Hold bool
	OmitInstanceIDs                        bool
}

func main() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		if ctx.Stack() == "application" {
			return declareClientTopics(ctx)
		}
		if ctx.Stack() == "team" {
			return declareTeam(ctx)
		}
		var d description
		text, err := os.ReadFile("program.json")
		if err == nil {
			err = json.Unmarshal(text, &d)
		}
		if err == nil && d.DeleteBeforeReplace {
			err = ctx.RegisterResourceTransform(deleteFirst)
		}
		if err != nil {
			return err
		}
		return d.declare(ctx)
	})
}

func declareClientTopics(ctx *pulumi.Context) error {
	var topics map[string]map[string]any
	text, err := os.ReadFile("topics.json")
	if err == nil {
		err = json.Unmarshal(text, &topics)
	}
	for name, inputs := range topics {
		err = errors.Join(err, ctx.RegisterResource("weir:index:Topic", name, pulumi.ToMap(inputs), &weir.Topic{}))
	}
	return err
}

func deleteFirst(_ context.Context, r *pulumi.ResourceTransformArgs) *pulumi.ResourceTransformResult {
	r.Opts.DeleteBeforeReplace = r.Custom && strings.HasPrefix(r.Type, "weir:") && r.Type != "weir:index:Machine"
	return &pulumi.ResourceTransformResult{Props: r.Props, Opts: r.Opts}
}

func (d description) declare(ctx *pulumi.Context) error {
	inputs, machines := pulumi.ToMap(d.Cluster), pulumi.Array{}
	var vm *weir.Machine
	for i := 1; i <= d.Machines; i++ {
		var err error
		name := fmt.Sprint("k-", i)
		if vm, err = weir.NewMachine(ctx, name+d.Suffix, &weir.MachineArgs{
			Stack: pulumi.String(ctx.Stack()), Machine: pulumi.String(name), KeysDir: pulumi.String(ctx.RootDirectory() + "/keys"),
			Subnet: pulumi.String(d.Network + ".0/24"), Address: pulumi.Sprintf("%s.%d", d.Network, 10+i),
		}); err != nil {
			return err
		}
		machine := pulumi.Map{"name": pulumi.String(name), "address": vm.Ip, "hostKey": vm.HostKey}
		if !d.OmitInstanceIDs {
			machine["instanceId"] = vm.InstanceId
		}
		machines = append(machines, machine)
	}
	inputs["machines"], inputs["ssh"] = machines, pulumi.Map{"privateKeyFile": vm.PrivateKeyFile}
	var cluster weir.Cluster
	if err := ctx.RegisterRemoteComponentResource("weir:index:Cluster", d.Resource, inputs, &cluster); err != nil {
		return err
	}
	ctx.Export("bootstrapServers", cluster.BootstrapServers)
	ctx.Export("caCertificate", cluster.CaCertificate)
	ctx.Export("users", cluster.Users)
	created := []any{cluster.Inventory}
	if d.Topic != "" {
		topic, err := d.declareTopics(ctx, &cluster, vm)
		if err != nil {
			return err
		}
		created = append(created, topic.ID())
	}
	if d.ClientTopic != "" {
		if err := d.declareClientTopic(ctx, &cluster); err != nil {
			return err
		}
	}
	if d.Hold {
		ctx.Export("held", pulumi.All(created...).ApplyT(hold))
	}
	_, err := pulumi.NewStash(ctx, "appSecret", &pulumi.StashArgs{Input: cluster.Users.MapIndex(pulumi.String("shop")).Password()}, pulumi.ReplaceOnChanges([]string{"input"}))
	return err
}

// declareTopics declares the topic invoices, and returns another one whose name is derived from its output.
func (d description) declareTopics(ctx *pulumi.Context, cluster *weir.Cluster, vm *weir.Machine) (*weir.Topic, error) {
	options := []pulumi.ResourceOption{pulumi.DependsOn([]pulumi.Resource{cluster})}
	connection := weir.ConnectionArgs{Address: vm.Ip.Elem(), HostKey: vm.HostKey, PrivateKeyFile: vm.PrivateKeyFile}
	if d.OwnProvider {
		provider, err := weir.NewProvider(ctx, "own", nil)
		if err != nil {
			return nil, err
		}
		options, connection.Jump = append(options, pulumi.Provider(provider)), connection
	}
	declare := func(resource string, name pulumi.StringInput) (*weir.Topic, error) {
		return weir.NewTopic(ctx, resource, &weir.TopicArgs{
			Name: name, Partitions: pulumi.Int(1), ReplicationFactor: pulumi.Int(1), KafkaVersion: pulumi.String("4.4.0"), DeleteData: pulumi.Bool(true),
			Brokers: weir.BrokerRefArray{weir.BrokerRefArgs{
				Machine: vm.Machine, Address: pulumi.Sprintf("%s:9091", vm.Ip.Elem()), Properties: pulumi.String("/etc/weir/kafka/server.properties"), Connection: connection,
			}},
		}, options...)
	}
	topic, err := declare(d.Topic, pulumi.String("invoices"))
	if err != nil {
		return nil, err
	}
	return declare(d.Topic+"-retries", pulumi.Sprintf("%s-retries", topic.Name))
}

// declareClientTopic configures a provider from the cluster's outputs. It uses no typed inputs, so that older SDKs compile it.
func (d description) declareClientTopic(ctx *pulumi.Context, cluster *weir.Cluster) error {
	var provider weir.Provider
	login := cluster.Users.MapIndex(pulumi.String("shop"))
	if err := ctx.RegisterResource("pulumi:providers:weir", "client", pulumi.Map{
		"bootstrapServers": cluster.BootstrapServers, "caCertificate": cluster.CaCertificate,
		"username": pulumi.String("shop"), "password": login.Password(), "saslMechanism": login.Mechanism(),
	}, &provider); err != nil {
		return err
	}
	inputs := pulumi.Map{"name": pulumi.String(d.ClientTopic), "partitions": pulumi.Int(1), "replicationFactor": pulumi.Int(1)}
	return ctx.RegisterResource("weir:index:Topic", d.ClientTopic, inputs, &weir.Topic{}, pulumi.Provider(&provider))
}

// hold blocks until the program is killed. The engine deletes nothing before the program has exited.
func hold([]any) (string, error) {
	if err := os.WriteFile("held", nil, 0o600); err != nil {
		return "", err
	}
	select {}
}
