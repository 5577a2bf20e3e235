package stack_test

import (
	"fmt"
	"log"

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

// ParseFile validates a stack file and fills in its defaults, without connecting to any machine.
func ExampleParseFile() {
	const file = `
config:
  weir:cluster:
    machines:
      - {name: orders-1, address: 192.0.2.1}
      - {name: orders-2, address: 192.0.2.2}
      - {name: orders-3, address: 192.0.2.3}
    ssh: {user: admin, privateKeyFile: keys/id_ed25519, knownHosts: keys/known_hosts}
    kafka: {mode: kraft, version: 4.4.0}
    topics:
      - {name: orders, partitions: 12, replicationFactor: 3}
`
	config, err := stack.ParseFile(stack.Source{Stack: "prod", Root: "/project"}, []byte(file))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("cluster %s: %d brokers on port %d\n", config.Name, len(config.Kafka.Brokers), config.Kafka.Port)
	for _, topic := range config.Topics {
		fmt.Printf("topic %s: %d partitions\n", topic.Name, topic.Partitions)
	}
	// Output:
	// cluster prod: 3 brokers on port 9092
	// topic orders: 12 partitions
}
