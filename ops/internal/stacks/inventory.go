package stacks

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/indent"
	"weir/ops/internal/opsconn"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

func (a commands) inventoryCommand() *cobra.Command {
	var secrets bool
	c := &cobra.Command{
		Use:   "inventory",
		Short: "Export the cluster inventory for use without Pulumi",
		Long: `Print the cluster's components and connection details as a JSON object. Commands that only need the
machines and Kafka accept this file with --inventory FILE: status, verify, roll, logs, exec, ssh,
job, topic, group, config, console, describe, bench, top, open, support-bundle and doctor.

The inventory contains no secrets unless you pass --secrets; private keys are referenced by path. It
includes the cluster id, which prevents commands from acting on a different cluster at the same
addresses.`,
		Example: `  ops stack inventory > cluster.json
  ops status --inventory cluster.json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.Session(c.Context())
			if err != nil {
				return err
			}
			defer s.Close()
			return a.printInventory(c.Context(), s, secrets)
		},
	}
	c.Flags().BoolVar(&secrets, "secrets", false, "include the stack's passwords and private keys, in plain text")
	return c
}

func (a commands) printInventory(ctx context.Context, s *opsconn.Session, secrets bool) error {
	cluster := s.Cluster
	if cluster.Kafka != nil {
		ctx, cancel := timeout.Limit(ctx, app.GuardTimeout)
		defer cancel()
		kafka := *cluster.Kafka
		if id, err := s.VerifyClusterID(ctx); err == nil && id != "" {
			kafka.ClusterID = id
		} else if kafka.ClusterID == "" {
			a.Console.Warn("no broker reported the cluster id, so this inventory cannot prevent commands from acting on the wrong cluster")
		}
		cluster.Kafka = &kafka
	}
	if !secrets {
		public, stripped := cluster.WithoutSecrets()
		if cluster = public; len(stripped) > 0 {
			a.Console.Note(fmt.Sprintf("omitted the SSH secrets for %s (%s); users of this inventory need their own key or an SSH agent, unless you export it with --secrets",
				phrase.Count(len(stripped), "machine"), strings.Join(stripped, ", ")))
		}
	}
	return indent.JSON(a.Console.Out, cluster)
}
