// This program creates the article's ZooKeeper and Kafka cluster in three containers, with its topic and both jobs.
package main

import (
	"fmt"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

const topic = pulumi.String("user-behavior-topic")

func main() { pulumi.Run(declare) }

func declare(ctx *pulumi.Context) error {
	var machines weir.ClusterMachineArray
	for n := 1; n <= 3; n++ {
		// For VMs, create them here, and pass each one's Address, InstanceId and HostKey instead of Container.
		// Set Architecture to "amd64" or "arm64" if it differs from your workstation's. Below, replace Containers
		// with Ssh.
		machines = append(machines, weir.ClusterMachineArgs{
			Name:      pulumi.String(fmt.Sprint("kafka-", n)),
			Address:   pulumi.String(fmt.Sprint("172.30.133.", 10+n)),
			Container: pulumi.Bool(true),
		})
	}
	cluster, err := weir.NewCluster(ctx, "article", &weir.ClusterArgs{
		Machines:   machines,
		Containers: weir.ClusterContainersArgs{Subnet: pulumi.String("172.30.133.0/24")},
		Zookeeper:  weir.ClusterZooKeeperArgs{Heap: pulumi.String("256m")},
		Kafka:      weir.ClusterKafkaArgs{Heap: pulumi.String("512m")},
		Topics: weir.ClusterTopicArray{
			weir.ClusterTopicArgs{Name: topic, Partitions: pulumi.Int(3), ReplicationFactor: pulumi.Int(3)},
		},
		Jobs: weir.ClusterJobArray{job("producer", "kafka-1"), job("popularity", "kafka-2")},
	})
	if err != nil {
		return err
	}
	ctx.Export("bootstrapServers", cluster.BootstrapServers)
	return nil
}

func job(kind, machine pulumi.String) weir.ClusterJobArgs {
	return weir.ClusterJobArgs{Name: kind, Kind: kind, Machine: machine, Topic: topic}
}
