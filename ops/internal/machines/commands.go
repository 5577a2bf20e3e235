// Package machines implements the commands that operate on machines and their services.
//
// ops ssh uses the built-in SSH client, because an external one could not be given a private key without a file, a password,
// or a pinned host key for each jump host.
package machines

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the commands that operate on machines and their services.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	return []*cobra.Command{c.rollCommand(), c.maintenanceCommand(), c.diskCommand(), c.logsCommand(), c.sshCommand(), c.execCommand(), c.jobCommand()}
}
