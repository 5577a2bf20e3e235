// Command install-pulumi installs the Pulumi CLI in the directory bin. testenv/setup.sh runs it before ops is built.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"weir/ops/internal/drive/cli/installer"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := installer.Install(ctx, "bin", func(text string) { fmt.Println(text) }); err != nil {
		fmt.Fprintln(os.Stderr, "weir:", err)
		os.Exit(1)
	}
}
