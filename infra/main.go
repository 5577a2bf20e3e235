// Command infra is the project's Pulumi program. It declares the resources described by the selected stack's
// config.
package main

import (
	"weir/infra/stack"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

func main() { pulumi.Run(stack.Program) }
