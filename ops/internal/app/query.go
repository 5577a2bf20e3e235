package app

import (
	"cmp"
	"context"
	"io"

	"github.com/spf13/cobra"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
)

// Query makes c a command that reads something from the cluster, and prints it in the format that --output selects. If
// read reports problems, the command fails after it has printed the partial result.
func Query[T any](a *App, c *cobra.Command, write func(io.Writer, T, table.Style) error,
	read func(ctx context.Context, s *opsconn.Session, args []string) (found T, problems []string, err error),
) *cobra.Command {
	format := OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
			found, problems, err := read(ctx, s, args)
			if err == nil {
				err = a.Show(*format, found, func(w io.Writer, style table.Style) error { return write(w, found, style) })
			}
			return cmp.Or(err, Incomplete(problems))
		})
	}
	return c
}

// CompleteFirst completes only the first argument of a command, with names from the cluster.
func (a *App) CompleteFirst(names func(context.Context, *opsconn.Session) ([]string, error)) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.Complete(c.Context(), names)
	}
}
