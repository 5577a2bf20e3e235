package kafka

import (
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/kafka"
)

func declareBrokers(d *declare.Declaration) (err error) {
	s := d.Config.KafkaSpec()
	var brokers weir.KafkaBrokerArray
	for _, b := range s.Brokers {
		brokers = append(brokers, weir.KafkaBrokerArgs{
			Machine: pulumi.String(b.Machine), Id: pulumi.Int(int(b.ID)), Address: pulumi.String(b.Address), Connection: d.Connection(b.Machine), Replaces: declare.OptionalString(d.Replaces(b.Machine)),
			Rack: declare.OptionalString(b.Rack),
		})
	}
	var controllers weir.KafkaControllerArray
	for _, c := range s.Controllers {
		controllers = append(controllers, weir.KafkaControllerArgs{
			Machine: pulumi.String(c.Machine), Id: pulumi.Int(int(c.ID)), Address: pulumi.String(c.Address), Connection: d.Connection(c.Machine),
		})
	}
	needs := slices.Concat(d.Hosts, d.Prerequisites)
	args := &weir.KafkaArgs{
		Cluster: pulumi.String(s.Cluster), Brokers: brokers, Port: pulumi.Int(s.BaseListener().Port), Bind: declare.OptionalString(s.Brokers[0].Bind),
		Release: d.Release(), DeleteData: pulumi.Bool(d.DeleteData()), Overrides: overridesInput(s.Overrides),
		Plugins: declare.Plugins(s.Plugins), TopicMinInsyncReplicas: topicMinISR(d),
		Balance: declare.OptionalString(d.Config.Kafka.Balance), BalanceTraffic: declare.OptionalBool(d.Config.Kafka.BalanceTraffic),
	}
	args.RequireConfirmation = pulumi.BoolPtrFromPtr(d.Config.RequireConfirmation)
	args.Controllers = controllers
	args.Receipt = pulumi.Bool(!d.Cluster.Kafka.NoReceipt)
	declareListeners(args, s)
	if len(s.Secrets) > 0 {
		args.Secrets = pulumi.ToSecret(pulumi.ToStringMap(s.Secrets)).(pulumi.StringMapOutput)
	}
	if s.TLS != nil {
		args.Tls = weir.KafkaTLSArgs{
			Port: pulumi.IntPtr(s.TLS.Port), BrokersPort: pulumi.IntPtr(s.TLS.BrokersPort), Authority: declare.OptionalString(d.Config.Kafka.TLS.Authority), Sign: declare.OptionalString(d.Config.Kafka.TLS.Sign),
		}
	}
	carry.Copy(args, s)
	carry.Copy(args, s.Layout)
	d.Brokers, err = weir.NewKafka(d.Context, d.Name("kafka"), args, d.Options(s.Brokers[0].Machine, needs...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, d.Brokers.URN())
	}
	return err
}

// topicMinISR returns the min.insync.replicas of each declared topic, or nil if there is none. The brokers need it because
// the engine updates the topics after them.
func topicMinISR(d *declare.Declaration) pulumi.IntMapInput {
	if len(d.Config.Topics) == 0 {
		return nil
	}
	all := pulumi.IntMap{}
	for _, t := range d.Config.Topics {
		all[t.Name] = pulumi.Int(kafka.Topic{Config: t.Config}.MinISR(d.Cluster.Kafka.MinInsyncReplicas))
	}
	return all
}
