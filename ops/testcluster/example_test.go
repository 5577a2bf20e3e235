package testcluster_test

import (
	"context"
	"log"
	"os"
	"os/exec"

	"weir/ops/testcluster"
)

// This example runs a test suite against three brokers, one of which is down. It requires a Docker engine.
func Example() {
	ctx := context.Background()
	cluster, err := testcluster.Start(ctx, testcluster.Options{Brokers: 3, Say: func(line string) { log.Print(line) }})
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close()

	if err := cluster.Fault(ctx, testcluster.Kill, cluster.Machines[1]); err != nil {
		log.Print(err)
		return
	}
	tests := exec.CommandContext(ctx, "./integration-test.sh")
	tests.Env = append(os.Environ(), cluster.Environment()...)
	if out, err := tests.CombinedOutput(); err != nil {
		log.Printf("the tests failed against %s: %v\n%s", cluster.Bootstrap, err, out)
	}
}
