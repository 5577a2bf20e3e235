package stacks

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/remote"
)

func (a commands) envCommand() *cobra.Command {
	var user, dir string
	c := &cobra.Command{
		Use:   "env",
		Short: "Print environment variables for the Pulumi CLI, or export client configuration",
		Long: `Print the environment variables that make the Pulumi CLI operate on the same stacks as ops.

With --client USER, write the files that a client needs to authenticate to a secured cluster as that
user: a properties file that includes the password, the CA certificate, and examples for Java, Go
and librdkafka. The directory is readable only by you.`,
		Example: `  eval "$(ops env)"
  pulumi preview
  ops env --client shop`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if user != "" {
				return a.writeClient(c.Context(), user, cmp.Or(dir, "client-"+user))
			}
			if dir != "" {
				return exit.Usage(errors.New("--dir requires --client"))
			}
			p, err := a.Project()
			if err != nil {
				return err
			}
			// The pulumi CLI creates neither the directory nor the passphrase.
			if err := p.Prepare(); err != nil {
				return err
			}
			// A passphrase exported for another project would take precedence over our passphrase file.
			fmt.Fprintln(a.Console.Out, "unset PULUMI_CONFIG_PASSPHRASE")
			for _, v := range append(p.Shared(a.Stack), drive.Variable{Name: "PULUMI_STACK", Value: a.Stack}) {
				fmt.Fprintf(a.Console.Out, "export %s=%s\n", v.Name, remote.Quote(v.Value))
			}
			fmt.Fprintf(a.Console.Out, "export PATH=%s:\"$PATH\"\n", remote.Quote(p.BinDir()))
			return nil
		},
	}
	c.Flags().StringVar(&user, "client", "", "write client configuration files for this `user`")
	app.Selects(c.Flags(), "client")
	c.Flags().StringVar(&dir, "dir", "", "output `directory` for --client (default client-USER)")
	return c
}
