package stacks

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"weir/ops/drive"
	"weir/ops/exit"
	"weir/ops/up"
	"weir/provision/certificate"
	"weir/provision/inventory"
)

func (a commands) certificateCommand() *cobra.Command {
	var renew, rotate, reissue, drop, newAuthority, yes bool
	c := &cobra.Command{
		Use:   "certificate",
		Short: "Print the CA bundle for TLS clients, renew certificates, or rotate the CA",
		Long: `certificate prints the CA bundle that TLS clients trust, in PEM. Clients connect to
port 9094, or to kafka.tls.port. A Java client needs these properties:

  security.protocol=SSL
  ssl.truststore.type=PEM
  ssl.truststore.location=/path/to/ca.pem

--renew runs an ops up that gives the brokers new keys and certificates from the same CA.
Clients need no change. Every ops up also renews certificates that are close to expiry.

Old keys stay valid until their certificates expire. If a key was exposed, rotate the CA.
The cluster stays secured and available, and each step is one rolling restart:

  1. --rotate-ca    creates a new CA, which the cluster trusts in addition to the old one.
                    To move to a CA of your own, set kafka.tls.authority and run ops up instead.
  2. --reissue      once every client has the new bundle: nodes and jobs get certificates
                    of the new CA.
  3. --drop-old-ca  once all client certificates are replaced: the old CA is no longer trusted.

ops status shows the current step, and ops up resumes one that was interrupted.`,
		Example: `  ops certificate --stack prod > ca.pem
  ops certificate --stack prod --rotate-ca`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch ctx := c.Context(); {
			case countTrue(renew && !newAuthority, rotate || newAuthority, reissue, drop) > 1:
				return exit.Usage(errors.New("--renew, --rotate-ca, --reissue and --drop-old-ca cannot be combined"))
			case newAuthority:
				return a.newAuthority(ctx, yes)
			case rotate:
				return a.rotateCA(ctx, certificate.Trusted, yes)
			case reissue:
				return a.rotateCA(ctx, certificate.Reissued, yes)
			case drop:
				return a.rotateCA(ctx, certificate.Dropped, yes)
			case renew:
				return a.renew(ctx, yes)
			}
			cluster, err := a.clusterWithCA(c.Context())
			if err == nil {
				fmt.Fprint(a.Console.Out, cluster.Kafka.TLS.Authority)
			}
			return err
		},
	}
	c.Flags().BoolVar(&renew, "renew", false, "give the brokers new keys and certificates")
	c.Flags().BoolVar(&rotate, "rotate-ca", false, "start a CA rotation: create a new CA, and trust both")
	c.Flags().BoolVar(&reissue, "reissue", false, "continue a CA rotation once every client trusts the new CA")
	c.Flags().BoolVar(&drop, "drop-old-ca", false, "finish a CA rotation once no client uses a certificate of the old CA")
	c.Flags().BoolVar(&newAuthority, "new-authority", false, "former name of --rotate-ca")
	c.Flags().Lookup("new-authority").Hidden = true
	c.Flags().BoolVarP(&yes, "yes", "y", false, "do not prompt; with --reissue and --drop-old-ca, confirm that the clients are ready")
	return c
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
		return cluster, errors.New("the certificates of this cluster are not weir's: clients trust the authority that signed those of kafka.listeners (docs/clients.md)")
	case k == nil || k.TLS == nil:
		return cluster, errors.New("no listener of the cluster has TLS yet; with kafka.tls: {} in the stack file, ops up sets it up")
	case k.TLS.Authority == "":
		return cluster, errors.New("the certificate is not known here; run ops up")
	}
	return cluster, nil
}

// renew runs an up that replaces the brokers' keys and certificates.
func (a commands) renew(ctx context.Context, yes bool) error {
	return up.With(ctx, a.App, yes, func(o *drive.Options) { o.Renew = true })
}
