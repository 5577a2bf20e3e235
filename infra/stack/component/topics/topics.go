// Package topics is the component for the topics section of the stack file.
package topics

import (
	"fmt"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
)

// Component is the descriptor of the topics section.
type Component struct{}

// Settings returns each topic's config.
func (Component) Settings(c config.Config) map[string]component.Settings {
	if c.Kafka == nil {
		return nil
	}
	known := configdef.Of(c.Kafka.Version)
	textual := func(name string) bool { return known.Textual(configdef.Topic, name) }
	all := map[string]component.Settings{}
	for i, t := range c.Topics {
		all[fmt.Sprintf("topics[%d].config", i)] = component.Settings{Values: t.Config, Textual: textual}
	}
	return all
}

// Describe adds the topics to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.RequireConfirmation = new(c.RequiresConfirmation())
	for _, t := range c.Topics {
		var topic inventory.Topic
		carry.Copy(&topic, t)
		inv.Topics = append(inv.Topics, topic)
	}
}

// States returns nothing, because topics have no files or services on the machines.
func (Component) States(config.Config) ([]component.States, error) { return nil, nil }

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Topic": declareTopics}
}

func declareTopics(d *declare.Declaration) error {
	for _, t := range d.Config.Topics {
		args := &weir.TopicArgs{
			Brokers: d.TopicBrokerRefs(int(t.ReplicationFactor)), KafkaVersion: pulumi.String(d.Config.Kafka.Version), Zookeeper: registry(d),
			Chroot: declare.OptionalString(d.Config.Kafka.Chroot), DeleteData: pulumi.Bool(t.DeleteData),
			RequireConfirmation: pulumi.BoolPtrFromPtr(d.Config.RequireConfirmation),
		}
		carry.Copy(args, t)
		if t.ImpliedBy != "" {
			args.KeepReplicationFactor = d.KeepImpliedFactor()
		}
		topic, err := weir.NewTopic(d.Context, d.Name(t.Name), args, d.OptionsIn(d.Brokers)...)
		if err != nil {
			return err
		}
		d.Entities, d.OutputDependencies, d.Names[topic] = append(d.Entities, topic), append(d.OutputDependencies, topic.URN()), t.Name
	}
	return nil
}

// registry returns the ZooKeeper addresses for Kafka versions that create topics through ZooKeeper, and nil
// otherwise.
func registry(d *declare.Declaration) pulumi.StringArrayInput {
	if v, _ := kafka.LookUp(d.Config.Kafka.Version); v.Features.Has(kafka.AdminProtocol) {
		return nil
	}
	return pulumi.ToStringArray(d.Cluster.ZooKeeperConnect())
}
