// This program creates three machines and a secured KRaft cluster.
package main

import (
	"fmt"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"weir/infra/weir"
)

func main() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		var machines weir.ClusterMachineArray
		var ssh weir.ClusterSSHArgs
		for i, name := range []string{"kafka-1", "kafka-2", "kafka-3"} {
			vm, err := weir.NewMachine(ctx, name, &weir.MachineArgs{
				Stack: pulumi.String("shop"), Machine: pulumi.String(name), KeysDir: pulumi.String(ctx.RootDirectory() + "/keys"),
				Subnet: pulumi.String("172.30.131.0/24"), Address: pulumi.String(fmt.Sprint("172.30.131.", 11+i)),
			}, pulumi.Protect(true))
			if err != nil {
				return err
			}
			machines = append(machines, weir.ClusterMachineArgs{Name: pulumi.String(name), Address: vm.Ip.Elem(), InstanceId: vm.InstanceId, HostKey: vm.HostKey})
			ssh.PrivateKeyFile = vm.PrivateKeyFile
		}
		orders := pulumi.ToStringArray([]string{"orders"})
		cluster, err := weir.NewCluster(ctx, "events", &weir.ClusterArgs{
			Machines: machines, Ssh: ssh,
			Kafka: weir.ClusterKafkaArgs{Version: pulumi.String("4.4.0"), Mode: pulumi.String("kraft"), Heap: pulumi.String("320m"),
				Tls: weir.ClusterTLSArgs{}, Security: weir.ClusterSecurityArgs{}},
			Topics: weir.ClusterTopicArray{weir.ClusterTopicArgs{Name: pulumi.String("orders"), Partitions: pulumi.Int(3)}},
			Users:  weir.ClusterUserMap{"shop": weir.ClusterUserArgs{Write: orders, Read: orders}},
		})
		if err == nil {
			ctx.Export("bootstrapServers", cluster.BootstrapServers)
			ctx.Export("caCertificate", cluster.CaCertificate)
			ctx.Export("users", cluster.Users)
		}
		return err
	})
}
