package access

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/ops/internal/up/drift"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) deleteQuotasCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete [ENTITY]",
		Short: "Delete quotas that are not declared in the stack file",
		Long: `Delete the undeclared quotas that ops drift lists, or only the quotas of one entity.

To delete a declared quota, including one from defaultQuotas, remove it from the stack file and run
ops up.`,
		Example: `  ops quota delete --dry-run
  ops quota delete shop
  ops quota delete 'client-id etl'`,
		Args: app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		stack, err := a.Open(c.Context())
		if err != nil {
			return err
		}
		resources, err := stack.Inspect(c.Context(), nil)
		if err != nil {
			return err
		}
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			all, err := acl.UndeclaredQuotas(ctx, s, drift.Quotas(resources))
			if len(args) == 0 {
				all = slices.DeleteFunc(all, func(l access.Limits) bool { return s.Cluster.IsExternalUser(l.User) })
			}
			if err != nil {
				return err
			}
			if len(args) > 0 {
				entity := acl.KafkaName(s.Cluster, args[0])
				if all = slices.DeleteFunc(all, func(l access.Limits) bool { return l.Entity != entity }); len(all) == 0 {
					return exit.Usage(hint.Wrap(fmt.Errorf("%q has no undeclared quota", args[0]), "to list the entities, run `ops quota delete --dry-run`"))
				}
			}
			return a.deleteQuotas(ctx, s, k, all)
		})
	}
	return c
}

func (a commands) deleteQuotas(ctx context.Context, s *opsconn.Session, k *app.Consent, all []access.Limits) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(a.Console.Out, "no undeclared quotas found")
		return err
	}
	count := 0
	err := a.PrintText(func(w io.Writer, style table.Style) error {
		t := table.Table{Style: style}
		t.Head("ENTITY", "QUOTA")
		for _, l := range all {
			for _, name := range slices.Sorted(maps.Keys(l.Quotas)) {
				t.Row(table.Clean(l.Entity), table.Clean(access.QuotaText(name, l.Quotas[name])))
				count++
			}
		}
		_, err := t.WriteTo(w)
		return err
	})
	if err != nil {
		return err
	}
	return a.Change(ctx, k, "delete "+phrase.Count(count, "quota"), func() error {
		if err := acl.DeleteQuotas(ctx, s, all); err != nil {
			return err
		}
		_, err := fmt.Fprintln(a.Console.Out, phrase.Count(count, "quota"), "deleted")
		return err
	})
}
