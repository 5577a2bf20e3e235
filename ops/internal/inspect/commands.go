// Package inspect implements the commands that report on a cluster without changing it.
package inspect

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the commands that inspect a cluster.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	return []*cobra.Command{
		c.statusCommand(), c.verifyCommand(), c.describeCommand(), c.doctorCommand(), c.runsCommand(),
		c.topCommand(), c.openCommand(), c.benchCommand(), c.bundleCommand(),
	}
}
