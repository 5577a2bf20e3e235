// Package access implements the user, acl and quota commands.
package access

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/access/acl"
	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/stacks"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the commands that manage users and ACLs.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	user := &cobra.Command{Use: "user", Short: "Add, list and delete users, issue client credentials, and change passwords"}
	acls := &cobra.Command{Use: "acl", Short: "List ACLs and delete undeclared ones"}
	quotas := &cobra.Command{Use: "quota", Short: "Delete undeclared quotas"}
	credentials := stacks.CredentialsCommand(a)
	credentials.ValidArgsFunction = c.completeUser
	return []*cobra.Command{
		app.Subcommands(user, c.listUsersCommand(), c.addUserCommand(), credentials, c.passwordCommand(), c.certificatesCommand(), c.deleteUserCommand()),
		app.Subcommands(acls, c.listACLsCommand(), c.deleteACLsCommand()),
		app.Subcommands(quotas, c.deleteQuotasCommand()),
	}
}

func (a commands) listUsersCommand() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List users with their authentication method and number of ACLs", Args: cobra.NoArgs}
	return app.Query(a.App, c, acl.WriteUsers, func(ctx context.Context, s *opsconn.Session, _ []string) ([]acl.User, []string, error) {
		all, err := acl.Users(ctx, s)
		if err == nil {
			all, err = acl.CheckPasswords(ctx, s, all)
		}
		return all, nil, err
	})
}

func (a commands) deleteUserCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a user that was created manually",
		Long: `Delete the ACLs and SCRAM credentials of a user that is not declared in the stack file.

To delete a declared user, remove it from the stack file and run ops up.`,
		Args: app.ExactlyOne, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			all, err := acl.Users(ctx, s)
			if err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(u acl.User) bool { return u.Name == args[0] })
			switch {
			case i < 0:
				return exit.Usage(fmt.Errorf("user %s does not exist", args[0]))
			case all[i].Declared:
				return exit.Usage(hint.Wrap(fmt.Errorf("user %s is declared in the stack file", args[0]),
					"remove the user from the stack file, then run `ops up`"))
			case all[i].OfBrokers:
				return exit.Usage(hint.Wrap(fmt.Errorf("cannot delete user %s: the brokers and ops authenticate as this user", args[0]),
					"switch inter-broker authentication to another user first (docs/adopt.md)"))
			}
			action := fmt.Sprintf("delete user %s and %s", args[0], phrase.Count(all[i].Rights, "ACL"))
			if k.DryRun {
				_, err := fmt.Fprintln(a.Console.Out, "would", action)
				return err
			}
			return a.Change(ctx, k, action, func() error {
				if err := acl.Remove(ctx, s, all[i]); err != nil {
					return err
				}
				_, err = fmt.Fprintln(a.Console.Out, "user", args[0], "deleted")
				return err
			})
		})
	}
	return c
}

func (a commands) listACLsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "list [USER]",
		Short: "List ACLs and whether they are declared in the stack file",
		Args:  app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
			all, err := acl.List(ctx, s, acl.KafkaName(s.Cluster, first(args)))
			if err != nil {
				return err
			}
			return a.Show(*format, all, func(w io.Writer, style table.Style) error {
				if len(all) == 0 && len(args) > 0 {
					_, err := fmt.Fprintf(w, "user %s has no ACLs\n", table.Clean(args[0]))
					return err
				}
				return acl.Write(w, all, style)
			})
		})
	}
	return c
}

func (a commands) deleteACLsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete [USER]",
		Short: "Delete ACLs that are not declared in the stack file",
		Args:  app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
			all, err := acl.List(ctx, s, acl.KafkaName(s.Cluster, first(args)))
			if err != nil {
				return err
			}
			if len(args) == 0 {
				all = acl.WithoutExternal(all)
			}
			if all = acl.Undeclared(all); len(all) == 0 {
				_, err := fmt.Fprintln(a.Console.Out, "no undeclared ACLs found")
				return err
			}
			if err := a.PrintText(func(w io.Writer, style table.Style) error { return acl.Write(w, all, style) }); err != nil {
				return err
			}
			return a.Change(ctx, k, "delete "+phrase.Count(len(all), "ACL"), func() error {
				if err := acl.Delete(ctx, s, all); err != nil {
					return err
				}
				_, err = fmt.Fprintln(a.Console.Out, phrase.Count(len(all), "ACL"), "deleted")
				return err
			})
		})
	}
	return c
}

func first(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

// completeUser provides shell completion of user names for the first argument.
func (a commands) completeUser(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return a.Complete(c.Context(), func(ctx context.Context, s *opsconn.Session) (names []string, err error) {
		all, err := acl.Users(ctx, s)
		for _, u := range all {
			names = append(names, u.Name)
		}
		return names, err
	})
}
