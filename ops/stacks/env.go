package stacks

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/provision/remote"
)

func (a commands) envCommand() *cobra.Command {
	var user, dir string
	c := &cobra.Command{
		Use:   "env",
		Short: "Print environment variables for the pulumi CLI, or write the files of a client",
		Long: `env prints environment variables with which the pulumi CLI works on the same stacks.

With --client USER, it writes what a client needs to log in to a closed cluster as that user:
its properties, with the password, the authority's certificate, and examples in Java, Go and
for librdkafka. Only you can read the directory.`,
		Example: `  eval "$(bin/ops env)"
  pulumi preview
  ops env --client shop`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if user != "" {
				return a.writeClient(c.Context(), user, cmp.Or(dir, "client-"+user))
			}
			if dir != "" {
				return exit.Usage(errors.New("--dir is for --client"))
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
	c.Flags().StringVar(&user, "client", "", "write the files for clients of this `user`")
	app.Selects(c.Flags(), "client")
	c.Flags().StringVar(&dir, "dir", "", "with --client: the `directory` to write them to; client-USER by default")
	return c
}
