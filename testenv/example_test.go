package testenv_test

import (
	"context"
	"fmt"
	"log"

	"weir/testenv"
)

// This example boots a machine, simulates a power failure and boots it again. It requires a Docker engine.
func Example() {
	ctx := context.Background()
	spec := testenv.Spec{Stack: "example", Name: "one", Subnet: "10.89.7.0/24", Address: "10.89.7.11", KeysDir: "keys", Disposable: true}
	defer testenv.Sweep(ctx, spec.Stack) // also removes a partially created machine

	machine, err := testenv.Ensure(ctx, spec, nil)
	if err != nil {
		log.Print(err)
		return
	}
	fmt.Printf("log in with: ssh -F %s %s\n", machine.SSHConfig, machine.Name)

	if err := machine.Kill(ctx); err != nil {
		log.Print(err)
		return
	}
	// The machine keeps its data, address and host key.
	if _, err := testenv.Ensure(ctx, spec, nil); err != nil {
		log.Print(err)
	}
}

// Ensure validates the spec before it connects to the Docker engine.
func ExampleEnsure_invalidSpec() {
	spec := testenv.Spec{Stack: "example", Name: "one", Subnet: "10.89.7.0/24", Address: "10.89.8.11", KeysDir: "keys"}
	_, err := testenv.Ensure(context.Background(), spec, nil)
	fmt.Println(err)
	// Output: machine "one" in stack "example": address 10.89.8.11 is not in subnet 10.89.7.0/24
}
