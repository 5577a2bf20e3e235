package stack_test

import (
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/infra/weir"
)

// A Pulumi program declares the cluster of the stack file, and adds its own resources and outputs. Run it with
// `pulumi up`, as described in docs/pulumi.md.
func ExampleDeclare() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		cluster, err := stack.Declare(ctx)
		if err != nil {
			return err
		}
		ctx.Export("brokers", cluster.Bootstrap)
		_, err = weir.NewTopic(ctx, "audit", &weir.TopicArgs{
			Name:              pulumi.String("audit"),
			Partitions:        pulumi.Int(6),
			ReplicationFactor: pulumi.Int(3),
			KafkaVersion:      pulumi.String("4.4.0"),
			Brokers:           cluster.Brokers,
		}, pulumi.DependsOn([]pulumi.Resource{cluster.Kafka}))
		return err
	})
}
