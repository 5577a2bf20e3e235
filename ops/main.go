// Command ops is the operator CLI. It creates, changes, inspects and removes clusters.
//
// When the pulumi CLI invokes it under one of two other names, it acts as the Pulumi provider or as the
// project's Pulumi program.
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
	"weir/ops/internal/drive"
	"weir/ops/internal/inspect"
	"weir/ops/internal/root"
	"weir/ops/internal/subnet"
	"weir/ops/internal/topics/traffic"
	"weir/ops/internal/up"
	"weir/provision/workstation/programs"
)

func main() {
	switch filepath.Base(os.Args[0]) {
	case programs.Provider:
		debug.SetGCPercent(400) // the provider is short-lived and has a small live heap
		cli := provider.CLI{Render: root.RenderForPulumi, Verify: inspect.VerifyForPulumi, Review: up.ReviewForPulumi}
		if err := provider.Run(context.Background(), cli, traffic.Measure); err != nil {
			fmt.Fprintln(os.Stderr, programs.Provider+":", err)
			os.Exit(1)
		}
	case drive.StackProgram:
		pulumi.Run(stack.Program)
	default:
		os.Exit(root.Main(subnet.Local))
	}
}
