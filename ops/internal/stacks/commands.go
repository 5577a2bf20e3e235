// Package stacks implements the commands that create and read a stack's files.
package stacks

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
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
	return []*cobra.Command{
		c.initCommand(), c.validateCommand(), c.schemaCommand(), c.adoptCommand(), c.exportCommand(), c.recoverCommand(), c.secretCommand(), c.fetchCommand(),
		c.inventoryCommand(), c.certificateCommand(), c.envCommand(), c.stateCommand(),
	}
}
