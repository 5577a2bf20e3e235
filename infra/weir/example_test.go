package weir_test

import (
	"fmt"
	"log"

	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/weir"
)

// This program declares a topic on an existing broker. A real program passes the function to pulumi.Run; here, a
// mock takes the place of the Pulumi engine.
func ExampleNewTopic() {
	program := func(ctx *pulumi.Context) error {
		_, err := weir.NewTopic(ctx, "orders", &weir.TopicArgs{
			Name:              pulumi.String("orders"),
			Partitions:        pulumi.Int(12),
			ReplicationFactor: pulumi.Int(1),
			Config:            pulumi.StringMap{"retention.ms": pulumi.String("86400000")},
			KafkaVersion:      pulumi.String("4.4.0"),
			Brokers: weir.BrokerRefArray{weir.BrokerRefArgs{
				Machine: pulumi.String("orders-1"),
				Address: pulumi.String("192.0.2.1:9092"),
				Connection: weir.ConnectionArgs{
					Address:        pulumi.String("192.0.2.1"),
					PrivateKeyFile: pulumi.String("keys/id_ed25519"),
					KnownHosts:     pulumi.String("keys/known_hosts"),
				},
			}},
		})
		return err
	}
	if err := pulumi.RunErr(program, pulumi.WithMocks("shop", "prod", printResources{})); err != nil {
		log.Fatal(err)
	}
	// Output: weir:index:Topic orders
}

// printResources is a mock engine that prints each resource instead of creating it.
type printResources struct{}

func (printResources) NewResource(args pulumi.MockResourceArgs) (string, resource.PropertyMap, error) {
	fmt.Println(args.TypeToken, args.Name)
	return args.Name, args.Inputs, nil
}

func (printResources) Call(args pulumi.MockCallArgs) (resource.PropertyMap, error) {
	return nil, fmt.Errorf("unexpected call of %s", args.Token)
}
