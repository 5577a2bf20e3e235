package stacks

import (
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/remote"
)

func (a commands) envCommand() *cobra.Command {
	var f clientFlags
	c := &cobra.Command{
		Use:   "env",
		Short: "Print environment variables for the Pulumi CLI, or export client configuration",
		Long: `Print the environment variables that make the Pulumi CLI operate on the same stacks as ops.

With --client USER, write the files that a client needs to authenticate to a secured cluster as that
user: settings and examples for Java, Go and librdkafka, and the CA certificate. The directory is
readable only by you. The credentials depend on the user's authentication method:

  scram  The settings include the password.
  mtls   Every run issues a new certificate, and writes it with its key as PEM and PKCS #12. With
         --csr, the key is the user's own. The certificate always has the user's subject and is
         valid only for clients, whatever the request asks for.
  oauth  The settings request tokens with the client credentials grant. They include the secret in
         WEIR_OAUTH_CLIENT_SECRET, or a placeholder.`,
		Example: `  eval "$(ops env)"
  pulumi preview
  ops env --client shop
  ops env --client partner --listener EXTERNAL --csr partner.csr`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			f.changed = c.Flags().Changed
			if f.days < 1 || f.days > maxDays {
				return exit.Usage(fmt.Errorf("invalid --days %d: must be between 1 and %d", f.days, maxDays))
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
	c.Flags().StringVar(&f.user, "client", "", "write client configuration files for this `user`")
	app.Selects(c.Flags(), "client")
	c.Flags().StringVar(&f.dir, "dir", "", "output `directory` for --client (default client-USER)")
	c.Flags().StringVar(&f.listener, "listener", "", "connect through the external listener with this `name` instead of the built-in one")
	c.Flags().StringVar(&f.csr, "csr", "", "for mTLS, sign the certificate signing request in this `file` instead of generating a key; - is standard input")
	c.Flags().IntVar(&f.days, "days", defaultDays, "for mTLS, the validity period of the certificate in `days`")
	c.Flags().StringVar(&f.clientID, "client-id", "", "for OAuth, the client `id` at the identity provider (default the user's subject)")
	return c
}
