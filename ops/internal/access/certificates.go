package access

import (
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/access/issued"
	"weir/ops/internal/app"
	"weir/ops/internal/connection"
	"weir/ops/internal/ui/table"
)

func (a commands) certificatesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "certificates [USER]",
		Short: "List the client certificates that were issued, with their expiry",
		Long: `List the client certificates that any operator has issued with ops env --client. The list is stored
in the cluster. It omits the certificates of jobs, which ops up renews, and certificates that no
longer work and need no replacement.`,
		Args: app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connection.Session) error {
			all, err := issued.List(ctx, s, a.Console.Now())
			if err != nil {
				return err
			}
			all = slices.DeleteFunc(all, func(one issued.Certificate) bool { return len(args) > 0 && one.User != args[0] })
			return a.Show(*format, all, func(w io.Writer, style table.Style) error { return issued.Write(w, all, style) })
		})
	}
	return c
}
