// Package quorum implements the commands for the KRaft controller quorum.
package quorum

import (
	"github.com/spf13/cobra"

	"weir/ops/internal/app"
)

type commands struct{ *app.App }

// Commands returns the command ops quorum.
func Commands(a *app.App) []*cobra.Command {
	c := &cobra.Command{Use: "quorum", Short: "Recover the KRaft controller quorum"}
	return []*cobra.Command{app.Subcommands(c, commands{a}.recoverCommand())}
}
