package access

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/access/issued"
	"weir/ops/internal/app"
	"weir/ops/internal/opsconn"
)

func (a commands) certificatesCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "certificates [USER]",
		Short: "List the client certificates that were issued, with their expiry",
		Long: `List the client certificates that any operator has issued with ops user credentials. The list is stored
in the cluster. It omits the certificates of jobs, which ops up renews, and certificates that no
longer work and need no replacement.`,
		Args: app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	return app.Query(a.App, c, issued.Write, func(ctx context.Context, s *opsconn.Session, args []string) ([]issued.Certificate, []string, error) {
		all, err := issued.List(ctx, s, a.Console.Now())
		return slices.DeleteFunc(all, func(one issued.Certificate) bool { return len(args) > 0 && one.User != args[0] }), nil, err
	})
}
