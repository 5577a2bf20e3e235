package tests

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/containers"
	"weir/ops/internal/exit"
	"weir/ops/internal/tests/reusable"
	"weir/provision/message/hint"
)

func (a commands) faultCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "fault (kill|pause|cut|heal) MACHINE",
		Short: "Inject a fault into a container machine, or heal it",
		Long: `Inject a fault into a machine that runs as a container on this host, to test how clients react.

  kill   kill all processes at once, simulating a power failure
  pause  freeze all processes, leaving their connections open
  cut    drop all packets to and from the machine
  heal   clear any fault, and start the machine and its services without waiting for them

The machine's data is preserved. Faults can be injected only into containers that weir created.
A cluster of ops test --reuse refuses a fault while another run holds it, and is not reused afterward.`,
		Example: `  ops fault kill kafka-2
  ops fault heal kafka-2`,
		Args: cobra.ExactArgs(2),
		ValidArgsFunction: func(c *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return containers.Faults(), cobra.ShellCompDirectiveNoFileComp
			}
			return a.CompleteMachine(c, args[1:], word)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if !slices.Contains(containers.Faults(), args[0]) {
				return exit.Usage(fmt.Errorf("unknown fault %q: expected one of %s", args[0], strings.Join(containers.Faults(), ", ")))
			}
			cluster, err := a.Cluster(c.Context())
			if err != nil {
				return err
			}
			m, err := cluster.Machine(args[1])
			if err != nil {
				return exit.Usage(err)
			}
			if !m.Host.Container && a.SelectsClusterResource() {
				return hint.Wrap(fmt.Errorf("cannot inject a fault into machine %s, because cluster %s did not create it", m.Name, cluster.Name),
					"use the tools of the machine's provider, such as docker kill and docker start for a weir:Machine")
			}
			if err := a.CheckOwner(c.Context(), cluster.Name); err != nil {
				return err
			}
			project, err := a.Project()
			// A refusal must leave no run log, which would retire the cluster.
			if err == nil && args[0] != containers.Heal {
				err = reusable.Dir(project.Root).PrepareFault(c.Context())
			}
			if err != nil {
				return err
			}
			return a.LogLocalChange(c.Context(), args[0]+" on "+args[1], func() error {
				return containers.Fault(c.Context(), cluster.Name, args[1], args[0])
			})
		},
	}
}
