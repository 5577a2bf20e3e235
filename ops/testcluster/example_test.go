package testcluster_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"

	"weir/infra/stack"
	"weir/ops/testcluster"
)

// This example runs a test suite against three brokers, one of which is down. It requires a Docker engine.
func Example() {
	ctx := context.Background()
	cluster, err := testcluster.Start(ctx, testcluster.Options{Brokers: 3, Say: func(line string) { log.Print(line) }})
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close() // the containers would outlive the process

	if err := cluster.Fault(ctx, stack.Kill, cluster.Machines[1]); err != nil {
		log.Print(err)
		return
	}
	tests := exec.CommandContext(ctx, "./integration-test.sh")
	tests.Env = append(os.Environ(), cluster.Environment()...)
	if out, err := tests.CombinedOutput(); err != nil {
		log.Printf("the tests failed against %s: %v\n%s", cluster.Bootstrap, err, out)
	}
}

// Start validates the options before it creates any container.
func ExampleStart_invalidOptions() {
	_, err := testcluster.Start(context.Background(), testcluster.Options{Version: "4.4.0", ZooKeeper: true})
	fmt.Println(err)
	// Output: ZooKeeper mode is not supported by Kafka 4.4.0
}
