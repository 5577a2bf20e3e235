package connectcmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/connect/rest"
)

func (a commands) listCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List the connectors and the state of their tasks", Args: cobra.NoArgs,
		Long: `List the connectors and the state of their tasks.

Exits with status 10 if a worker is unhealthy, or if a connector has failed or has no connection to
its database. A paused or stopped connector does not count.`,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.withWorkers(c.Context(), app.ReadTimeout, func(_ context.Context, w workers) error {
			status := connect.StatusOf(w.session.Cluster.Connect.Workers, w.view)
			err := a.Show(*format, status, func(out io.Writer, style table.Style) error { return writeList(out, *status, style) })
			if err == nil && !healthy(*status) {
				return exit.Unhealthy
			}
			return err
		})
	}
	return c
}

// healthy accepts an unassigned task, because every rebalance has some.
func healthy(s connect.Status) bool {
	return s.Error == "" && len(s.Unavailable()) == 0 &&
		!slices.ContainsFunc(s.Connectors, func(c connect.Connector) bool { return c.State == rest.Failed || c.Disconnected })
}

func writeList(out io.Writer, s connect.Status, style table.Style) error {
	if t := s.Table(style); t != nil {
		if _, err := t.WriteTo(out); err != nil {
			return err
		}
		fmt.Fprintln(out)
	}
	for _, c := range s.Connectors {
		if c.Failure != "" {
			fmt.Fprintf(out, "%s: %s\n", table.Clean(c.Name), style.Bad(c.Failure))
		} else if c.Disconnected {
			fmt.Fprintf(out, "%s: %s\n", table.Clean(c.Name), style.Bad(notConnected))
		}
	}
	for _, w := range s.Workers {
		if w.Error != "" {
			fmt.Fprintf(out, "worker on %s: %s\n", w.Machine, style.Bad(table.Clean(w.Error)))
		}
	}
	_, err := fmt.Fprintln(out, s)
	return err
}
