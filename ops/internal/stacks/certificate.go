package stacks

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/up"
	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

func (a commands) certificateCommand() *cobra.Command {
	var renew, rotate, reissue, drop, yes bool
	c := &cobra.Command{
		Use:   "certificate",
		Short: "Print the CA bundle for TLS clients, renew certificates, or rotate the CA",
		Long: `Print the CA bundle that TLS clients must trust, in PEM format. Clients connect to port 9094, or to
kafka.tls.port if it is set. A Java client needs these properties:

  security.protocol=SSL
  ssl.truststore.type=PEM
  ssl.truststore.location=/path/to/ca.pem

With --renew, the command runs ops up and issues new broker keys and certificates from the same CA.
Clients need no changes. To renew only the certificates that are due, run ops repair --certificates.

Old keys remain valid until their certificates expire, so rotate the CA if a key was exposed. The
cluster stays secured and available during a rotation, and each step is one rolling restart:

  1. --rotate-ca    Create a new CA, which the cluster trusts in addition to the old one. To switch
                    to your own CA, set kafka.tls.authority and run ops up instead.
  2. --reissue      Issue node and job certificates from the new CA. Run this after every client has
                    the new bundle.
  3. --drop-old-ca  Stop trusting the old CA. Run this after replacing all client certificates.

Use ops status to see the current step, and ops up to resume an interrupted one.`,
		Example: `  ops certificate --stack prod > ca.pem
  ops certificate --stack prod --rotate-ca`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch ctx := c.Context(); {
			case countTrue(renew, rotate, reissue, drop) > 1:
				return exit.Usage(errors.New("--renew, --rotate-ca, --reissue and --drop-old-ca cannot be combined"))
			case rotate:
				return a.rotateCA(ctx, certificate.Trusted, yes)
			case reissue:
				return a.rotateCA(ctx, certificate.Reissued, yes)
			case drop:
				return a.rotateCA(ctx, certificate.Dropped, yes)
			case renew:
				return a.renew(ctx, yes)
			}
			return a.printBundle(c.Context())
		},
	}
	c.Flags().BoolVar(&renew, "renew", false, "issue new broker keys and certificates from the current CA")
	c.Flags().BoolVar(&rotate, "rotate-ca", false, "start a CA rotation by creating a new CA and trusting it alongside the old one")
	c.Flags().BoolVar(&reissue, "reissue", false, "continue a CA rotation once every client trusts the new CA")
	c.Flags().BoolVar(&drop, "drop-old-ca", false, "finish a CA rotation once no client uses a certificate signed by the old CA")
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt; with --reissue or --drop-old-ca, confirm that the clients are ready")
	return c
}

// printBundle prints the CA certificates that clients must trust.
func (a commands) printBundle(ctx context.Context) error {
	cluster, err := a.clusterWithCA(ctx)
	if err != nil {
		return err
	}
	bundle := cluster.Kafka.TLS.Authority
	if p, err := a.Project(); err == nil && a.Inventory == "" {
		bundle = p.State(a.Stack).ClientBundle(cluster)
	}
	fmt.Fprint(a.Console.Out, bundle)
	return nil
}

func countTrue(flags ...bool) (n int) {
	for _, set := range flags {
		if set {
			n++
		}
	}
	return n
}

// clusterWithCA returns the cluster as of the last successful up, or an error unless weir issues its certificates.
func (a commands) clusterWithCA(ctx context.Context) (inventory.Cluster, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return cluster, err
	}
	switch k := cluster.Kafka; {
	case k != nil && len(k.Listeners) > 0:
		return cluster, hint.Wrap(errors.New("certificates are not managed by weir because the cluster uses custom kafka.listeners"),
			"clients must trust the CA that signed the listeners' certificates (docs/clients.md)")
	case k == nil || k.TLS == nil:
		return cluster, hint.Wrap(errors.New("TLS is not enabled on this cluster"),
			"add kafka.tls: {} to the stack file and run `ops up`")
	case k.TLS.Authority == "":
		return cluster, hint.Wrap(errors.New("the CA certificate is not in the stack's state"), "run `ops up`")
	}
	return cluster, nil
}

// renew runs an up that replaces the brokers' keys and certificates.
func (a commands) renew(ctx context.Context, yes bool) error {
	return up.With(ctx, a.App, yes, func(o *drive.Options) { o.Renew = true })
}
