// Package stacks implements the commands that create and read a stack's files.
package stacks

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/up"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// projectStack returns the selected stack of the current project.
func (a commands) projectStack() (*drive.Stack, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	return a.Engine(p)
}

// Commands returns the commands that manage a stack's files.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	stack := &cobra.Command{Use: "stack", Short: "Recover a lost stack file, export topics to it, move or unlock the state, fetch offline software"}
	return []*cobra.Command{
		c.initCommand(), c.validateCommand(), c.adoptCommand(), c.secretCommand(), c.certificateCommand(),
		app.Subcommands(stack, c.recoverCommand(), c.exportCommand(), c.stateCommand(), up.RefreshCommand(a), c.fetchCommand(),
			c.inventoryCommand(), c.envCommand(), c.schemaCommand()),
	}
}
