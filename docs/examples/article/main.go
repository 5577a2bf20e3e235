// This program creates the article's ZooKeeper and Kafka cluster in three containers, with its topic and both jobs.
package main

import (
	"fmt"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

func main() { pulumi.Run(declare) }

func declare(ctx *pulumi.Context) error {
	var machines weir.ClusterMachineArray
	for n := 1; n <= 3; n++ {
		machines = append(machines, weir.ClusterMachineArgs{
			Name: pulumi.String(fmt.Sprint("kafka-", n)), Address: pulumi.String(fmt.Sprint("172.30.133.1", n)), Container: pulumi.Bool(true),
		})
	}
	topic := pulumi.String("user-behavior-topic")
	cluster, err := weir.NewCluster(ctx, "article", &weir.ClusterArgs{
		Machines: machines, Containers: weir.ClusterContainersArgs{Subnet: pulumi.String("172.30.133.0/24")},
		Verify: pulumi.Bool(true), RequireConfirmation: pulumi.Bool(true),
		Zookeeper: weir.ClusterZooKeeperArgs{Heap: pulumi.String("256m")},
		Kafka:     weir.ClusterKafkaArgs{Heap: pulumi.String("512m")},
		Topics:    weir.ClusterTopicArray{weir.ClusterTopicArgs{Name: topic, Partitions: pulumi.Int(3), ReplicationFactor: pulumi.Int(3)}},
		Jobs: weir.ClusterJobArray{
			weir.ClusterJobArgs{Name: pulumi.String("producer"), Kind: pulumi.String("producer"), Machine: pulumi.String("kafka-1"), Topic: topic},
			weir.ClusterJobArgs{Name: pulumi.String("popularity"), Kind: pulumi.String("popularity"), Machine: pulumi.String("kafka-2"), Topic: topic},
		},
	})
	if err == nil {
		ctx.Export("bootstrapServers", cluster.BootstrapServers)
	}
	return err
}
