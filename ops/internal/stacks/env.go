package stacks

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
	"weir/provision/remote"
)

func (a commands) envCommand() *cobra.Command {
	var f clientFlags
	c := &cobra.Command{
		Use:   "env",
		Short: "Print environment variables for the Pulumi CLI",
		Long:  "Print the environment variables that make the Pulumi CLI operate on the same stacks as ops.",
		Example: `  eval "$(ops stack env)"
  pulumi preview`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := f.checkDays(); err != nil {
				return err
			}
			if f.user != "" {
				return a.writeClient(c.Context(), f)
			}
			for _, name := range []string{"dir", "listener", "csr", "days", "client-id"} {
				if f.changed(name) {
					return exit.Usage(fmt.Errorf("--%s requires --client", name))
				}
			}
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
	// These flags are the former way to run ops user credentials.
	c.Flags().StringVar(&f.user, "client", "", "write client configuration files for this `user`")
	app.Selects(c.Flags(), "client")
	f.add(c)
	c.Flags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
	return c
}
