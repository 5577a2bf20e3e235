package root

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"
)

const exitCodes = `Exit codes:

  0   the command succeeded, or the cluster is healthy
  1   the command failed
  2   the command line or the stack file is invalid; no changes were made
  10  the cluster is unhealthy, is not fully running, or has drifted
  11  ops validate --require-harmless found a change that needs review`

// addHelp replaces the help of root with an overview, and adds help topics for the details that the overview omits.
func addHelp(root *cobra.Command) {
	root.AddCommand(
		&cobra.Command{Use: "flags", Long: "Global flags:\n\n" + root.PersistentFlags().FlagUsages()},
		&cobra.Command{Use: "exit-codes", Long: exitCodes},
	)
	standard := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c == root {
			writeOverview(c.OutOrStdout(), root)
		} else {
			standard(c, args)
		}
	})
}

func writeOverview(w io.Writer, root *cobra.Command) {
	fmt.Fprintln(w, root.Short+". Each cluster is a stack, declared in Pulumi.<stack>.yaml.")
	for _, g := range root.Groups() {
		fmt.Fprint(w, "\n"+g.Title)
		for _, c := range root.Commands() {
			switch {
			case c.GroupID != g.ID:
			case g.ID == otherCommands:
				fmt.Fprint(w, " "+c.Name())
			default:
				fmt.Fprintf(w, "\n  %-12s %s", c.Name(), c.Short)
			}
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, "\nUsage: ops COMMAND [--stack NAME]. For more, run: ops COMMAND --help, ops help flags, ops help exit-codes")
}
