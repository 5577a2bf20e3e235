// Command ops is the operator's tool: it brings clusters up and down, and tells how they are.
//
// By two other names, it is what the pulumi CLI runs: the provider, and the program of a project.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/provider"
	"weir/infra/stack"
	"weir/ops/drive"
	"weir/ops/internal/subnet"
	"weir/ops/root"
	"weir/provision/programs"
)

func main() {
	switch filepath.Base(os.Args[0]) {
	case programs.Provider:
		debug.SetGCPercent(400) // it lives for seconds, and keeps little
		if err := provider.Run(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, programs.Provider+":", err)
			os.Exit(1)
		}
	case drive.StackProgram:
		pulumi.Run(stack.Program)
	default:
		os.Exit(root.Main(subnet.Local))
	}
}
