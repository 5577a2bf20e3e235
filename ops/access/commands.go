// Package access implements the user and acl commands, which manage users and ACLs in a secured cluster.
package access

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/access/rights"
	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/exit"
	"weir/ops/ui/table"
)

// commands is the receiver for this package's commands.
type commands struct{ *app.App }

// Commands returns the commands that manage users and ACLs.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	user := &cobra.Command{Use: "user", Short: "List users of a closed cluster, add or delete one, give one a new password"}
	acl := &cobra.Command{Use: "acl", Short: "List who may do what, and delete what nobody declared"}
	return []*cobra.Command{
		app.Subcommands(user, c.listUsersCommand(), c.addUserCommand(), c.passwordCommand(), c.deleteUserCommand()),
		app.Subcommands(acl, c.listACLsCommand(), c.deleteACLsCommand()),
	}
}

func (a commands) listUsersCommand() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List users: how they log in, how many rights they have", Args: cobra.NoArgs}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connect.Session) error {
			all, err := rights.Users(ctx, s)
			if err == nil {
				all, err = rights.CheckPasswords(ctx, s, all)
			}
			if err != nil {
				return err
			}
			return a.Show(*format, all, func(w io.Writer, style table.Style) error { return rights.WriteUsers(w, all, style) })
		})
	}
	return c
}

func (a commands) deleteUserCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a user whom somebody made by hand",
		Long: `delete takes the rights and passwords from a user who is not in the stack file. One who is
there goes with the lines in the file, and ops up.`,
		Args: app.One, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connect.Session) error {
			all, err := rights.Users(ctx, s)
			if err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(u rights.User) bool { return u.Name == args[0] })
			switch {
			case i < 0:
				return exit.Usage(fmt.Errorf("the cluster has no user %s", args[0]))
			case all[i].Declared:
				return exit.Usage(fmt.Errorf("the stack declares user %s: take the user out of the stack file, and run ops up", args[0]))
			case all[i].OfBrokers:
				return exit.Usage(fmt.Errorf("the brokers log in to each other as %s, and so does ops: have them log in as another user first (docs/adopt.md)", args[0]))
			}
			action := fmt.Sprintf("delete user %s with %s", args[0], table.Count(all[i].Rights, "right"))
			if k.DryRun {
				_, err := fmt.Fprintln(a.Console.Out, "would", action)
				return err
			}
			return a.Change(ctx, k, action, func() error {
				if err := rights.Remove(ctx, s, all[i]); err != nil {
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
		Short: "List who may do what, and whether the stack file says so",
		Args:  app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	format := app.OutputFlag(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ReadTimeout, func(ctx context.Context, s *connect.Session) error {
			all, err := rights.List(ctx, s, first(args))
			if err != nil {
				return err
			}
			return a.Show(*format, all, func(w io.Writer, style table.Style) error {
				if len(all) == 0 && len(args) > 0 {
					_, err := fmt.Fprintf(w, "%s has no rights\n", table.Clean(args[0]))
					return err
				}
				return rights.Write(w, all, style)
			})
		})
	}
	return c
}

func (a commands) deleteACLsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "delete [USER]",
		Short: "Delete rights that the stack file does not declare",
		Args:  app.AtMostOne, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.WithSession(c.Context(), app.ChangeTimeout, func(ctx context.Context, s *connect.Session) error {
			all, err := rights.List(ctx, s, first(args))
			if err != nil {
				return err
			}
			if all = rights.Undeclared(all); len(all) == 0 {
				_, err := fmt.Fprintln(a.Console.Out, "the stack file declares all rights")
				return err
			}
			if err := a.PrintText(func(w io.Writer, style table.Style) error { return rights.Write(w, all, style) }); err != nil {
				return err
			}
			return a.Change(ctx, k, "delete "+table.Count(len(all), "right"), func() error {
				if err := rights.Delete(ctx, s, all); err != nil {
					return err
				}
				_, err = fmt.Fprintln(a.Console.Out, table.Count(len(all), "right"), "deleted")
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
	return a.Complete(c.Context(), func(ctx context.Context, s *connect.Session) (names []string, err error) {
		all, err := rights.Users(ctx, s)
		for _, u := range all {
			names = append(names, u.Name)
		}
		return names, err
	})
}
