package stacks

import (
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/internal/drive"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

func (a commands) envCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "env",
		Short: "Print environment variables for the Pulumi CLI",
		Long:  "Print the environment variables that make the Pulumi CLI operate on the same stacks as ops.",
		Example: `  eval "$(ops stack env)"
  pulumi preview`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			p, err := a.Project()
			if err != nil {
				return err
			}
			// The pulumi CLI creates neither the directory nor the passphrase.
			env, err := p.PrepareShell(a.Stack)
			if err != nil {
				return err
			}
			if env.Warning != nil {
				a.Console.Warn(hint.Message(env.Warning))
			}
			if p.MissingGo() {
				a.Console.Warn("the Pulumi CLI needs Go for this project, but go is not on the PATH\n" + hint.Line("install Go (go.dev/doc/install), or use `ops up`, which does not need it"))
			}
			for _, name := range env.Unset {
				fmt.Fprintln(a.Console.Out, "unset "+name)
			}
			for _, v := range append(env.Set, drive.Variable{Name: "PULUMI_STACK", Value: a.Stack}) {
				fmt.Fprintf(a.Console.Out, "export %s=%s\n", v.Name, remote.Quote(v.Value))
			}
			fmt.Fprintf(a.Console.Out, "export PATH=%s:\"$PATH\"\n", remote.Quote(p.BinDir()))
			return nil
		},
	}
}
