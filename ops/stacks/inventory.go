package stacks

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/internal/indent"
	"weir/ops/ui/table"
	"weir/provision/timeout"
)

func (a commands) inventoryCommand() *cobra.Command {
	var secrets bool
	c := &cobra.Command{
		Use:   "inventory",
		Short: "Print the cluster as a file for people without Pulumi",
		Long: `inventory prints what the cluster consists of and how to reach it, as one JSON
object. With --inventory FILE, the commands that need machines and Kafka alone work
from it: status, verify, roll, logs, exec, ssh, job, topic, group, config, console,
describe, bench, top, open, support-bundle, doctor.

It holds no secret, unless --secrets asks for it: keys are named by their files.
The cluster's id is in it, so that nobody acts on another cluster at the same
addresses.`,
		Example: `  ops inventory > cluster.json
  ops status --inventory cluster.json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Session(c.Context())
			if err != nil {
				return err
			}
			defer s.Close() //nolint:errcheck // best-effort cleanup
			return a.printInventory(c.Context(), s, secrets)
		},
	}
	c.Flags().BoolVar(&secrets, "secrets", false, "include the stack's passwords and private keys, in plain text")
	return c
}

func (a commands) printInventory(ctx context.Context, s *connect.Session, secrets bool) error {
	cluster := s.Cluster
	if cluster.Kafka != nil {
		ctx, cancel := timeout.Limit(ctx, app.GuardTimeout)
		defer cancel()
		kafka := *cluster.Kafka
		if id, err := s.Guard(ctx); err == nil && id != "" {
			kafka.ClusterID = id
		} else if kafka.ClusterID == "" {
			a.Console.Warn("no broker reports the cluster's id: the inventory does not guard against another cluster")
		}
		cluster.Kafka = &kafka
	}
	if !secrets {
		public, stripped := cluster.WithoutSecrets()
		if cluster = public; len(stripped) > 0 {
			a.Console.Note(fmt.Sprintf("left out the secrets that it takes to log in to %s, %s: whoever has the file needs a key, an agent, or --secrets",
				table.Count(len(stripped), "machine"), strings.Join(stripped, ", ")))
		}
	}
	return indent.JSON(a.Console.Out, cluster)
}
