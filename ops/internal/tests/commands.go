// Package tests implements the commands for testing programs that use Kafka.
package tests

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the test and fault commands.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	return []*cobra.Command{c.testCommand(), c.faultCommand()}
}
