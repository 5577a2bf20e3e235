package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/app"
	"weir/ops/connect"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/ops/up"
	"weir/provision/kafka/access"
)

func (a commands) passwordCommand() *cobra.Command {
	var endOld string
	c := &cobra.Command{
		Use:   "password NAME",
		Short: "Give a user a new password, and end the old one later",
		Long: `password is an ops up that also gives a user a new password. The old one goes on working,
so that clients can change one after the other: they need the new password and its mechanism,
as ops env --client NAME writes them. When none uses the old one any more, --end-old ends it.

A user can have one password for SCRAM-SHA-512 and another for SCRAM-SHA-256. The new one is for
the mechanism that the old one is not for. After the stack's state was lost, it is not known which
one is old: --end-old=SCRAM-SHA-256 ends that one.`,
		Example: `  ops user password shop
  ops env --client shop
  ops user password shop --end-old`,
		Args: app.One, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.Flags().StringVar(&endOld, "end-old", "", "end the old password, for clients that connect from now on; or that for a `mechanism`")
	c.Flags().Lookup("end-old").NoOptDefVal = oldPassword
	app.Selects(c.Flags(), "end-old")
	c.RunE = func(c *cobra.Command, args []string) error {
		s, err := a.Open()
		if err != nil {
			return err
		}
		if _, declared := s.Config.Users[args[0]]; !declared {
			return exit.Usage(fmt.Errorf("the stack file has no user %s", args[0]))
		}
		if s.Config.Kafka != nil && len(s.Config.Kafka.Listeners) > 0 {
			return exit.Usage(app.ErrOwnPasswords)
		}
		if endOld != "" {
			return a.revokeOldPassword(c.Context(), s, k, args[0], endOld)
		}
		return a.newPassword(c.Context(), s, k, args[0])
	}
	return c
}

func (a commands) newPassword(ctx context.Context, s *app.Opened, k *app.Consent, name string) error {
	if s.Config.Passwords[name].Set() {
		return exit.Usage(fmt.Errorf("the password of %s is a secret of the stack: ops secret set password.%[1]s, then ops up; the old one goes on working", name))
	}
	err := a.WithSession(ctx, app.ReadTimeout, func(ctx context.Context, s *connect.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close() //nolint:errcheck // read-only; a close error is harmless
		mechanisms, err := admin.Passwords(ctx, name)
		if err == nil && len(mechanisms[name]) > 1 {
			err = fmt.Errorf("the old password of %s still works: once all clients use the new one (ops env --client %[1]s), end it: ops user password %[1]s --end-old", name)
		}
		return err
	})
	if err != nil {
		return err
	}
	if k.DryRun {
		_, err := fmt.Fprintf(a.Console.Out, "%s gets a new password; the old one goes on working\n", name)
		return err
	}
	rotate := func(o *drive.Options) { o.Rotate = map[string]string{name: a.Console.Now().UTC().Format(time.RFC3339)} }
	// An unhealthy result is acceptable: if a machine is down, other changes may be deferred, but password
	// changes never are.
	if err := up.With(ctx, a.App, k.Yes, rotate); err != nil && !errors.Is(err, exit.Unhealthy) {
		return err
	}
	a.Console.Note(fmt.Sprintf("%s has a new password, to hand out by: ops env --client %[1]s; the old one works until: ops user password %[1]s --end-old", name))
	return nil
}

// oldPassword is the default value of --end-old. It selects the password that is not in the stack's state.
const oldPassword = "old"

func (a commands) revokeOldPassword(ctx context.Context, s *app.Opened, k *app.Consent, name, which string) error {
	if which != oldPassword && !slices.Contains(access.Mechanisms(), which) {
		return exit.Usage(fmt.Errorf("--end-old is %q; write it alone, or with one of %s", which, strings.Join(access.Mechanisms(), ", ")))
	}
	logins, err := s.Logins(ctx)
	if err != nil && which == oldPassword {
		return err
	}
	current, known := logins[name]
	switch {
	case which != oldPassword && known && which == current.Mechanism:
		return exit.Usage(fmt.Errorf("the password of %s for %s is the new one", name, which))
	case which != oldPassword:
		current.Mechanism = access.Other(which)
	case !known:
		return fmt.Errorf("it is not known which password of %s is the new one: run ops up; if two work already, %s", name, access.RevokeUnusedHint(name))
	}
	return a.WithSession(ctx, app.ChangeTimeout, func(ctx context.Context, s *connect.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close() //nolint:errcheck // best-effort cleanup
		mechanisms, err := admin.Passwords(ctx, name)
		if err != nil {
			return err
		}
		if !slices.Contains(mechanisms[name], current.Mechanism) {
			return fmt.Errorf("%s has no password for %s, which is to stay: run ops up first", name, current.Mechanism)
		}
		old := slices.DeleteFunc(mechanisms[name], func(m string) bool { return m == current.Mechanism })
		if len(old) == 0 {
			a.Console.Note(name + " has no old password")
			return nil
		}
		if k.DryRun {
			_, err := fmt.Fprintf(a.Console.Out, "the password of %s for %s would end\n", name, old[0])
			return err
		}
		return a.Change(ctx, k, fmt.Sprintf("end the password of %s for %s", name, old[0]), func() error {
			if err := admin.RevokePassword(ctx, name, old[0]); err != nil {
				return err
			}
			_, err = fmt.Fprintf(a.Console.Out, "the old password of %s is refused from now on; connections that are open log in again within an hour\n", name)
			return err
		})
	})
}
