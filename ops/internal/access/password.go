package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/up"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
)

func (a commands) passwordCommand() *cobra.Command {
	var endOld string
	c := &cobra.Command{
		Use:   "password NAME",
		Short: "Rotate a user's password, or revoke the old one",
		Long: `Run ops up and generate a new password for a user. The old password remains valid, so clients can
be updated one at a time. They need both the new password and its SASL mechanism, which you can get
with ops user credentials NAME. When no client uses the old password, revoke it with --revoke-old.

A user can have one password for SCRAM-SHA-512 and one for SCRAM-SHA-256, so each rotation switches
to the other mechanism. If the stack's state was lost, weir cannot tell which password is the old
one. In that case, name its mechanism, as in --revoke-old=SCRAM-SHA-256.

With custom kafka.listeners, weir neither generates nor stores passwords. The command then prompts
for a password, or reads it from standard input, and sets it for the SCRAM mechanisms that the
listeners enable. It replaces the old password immediately. The user does not have to be declared.`,
		Example: `  ops user password shop
  ops user credentials shop
  ops user password shop --revoke-old`,
		Args: app.ExactlyOne, ValidArgsFunction: a.completeUser,
	}
	k := app.ConsentFlags(c)
	c.Flags().StringVar(&endOld, "revoke-old", "", "revoke the old password, or the password for this `mechanism`; applies to new connections")
	c.Flags().Lookup("revoke-old").NoOptDefVal = oldPassword
	app.Selects(c.Flags(), "revoke-old")
	c.RunE = func(c *cobra.Command, args []string) error {
		if a.SelectsClusterResource() {
			return a.resourcePassword(c.Context(), k, args[0], endOld)
		}
		s, err := a.Open(c.Context())
		if err != nil {
			return err
		}
		if s.Config.Kafka != nil && len(s.Config.Kafka.Listeners) > 0 {
			if endOld != "" {
				return exit.Usage(app.ErrUnmanagedPasswords)
			}
			return a.setPassword(c.Context(), k, args[0], scramMechanisms(*s.Config.Kafka))
		}
		if _, declared := s.Config.Users[args[0]]; !declared {
			return exit.Usage(fmt.Errorf("user %s is not declared in the stack file", args[0]))
		}
		if method := s.Config.Users[args[0]].Authentication; method != "" && method != access.SCRAM {
			return exit.Usage(hint.Wrap(fmt.Errorf("user %s authenticates with %s, and has no password", args[0], method),
				"to get its credentials, run `ops user credentials %s`", args[0]))
		}
		if endOld != "" {
			return a.revokeOldPassword(c.Context(), s.Stack, k, args[0], endOld)
		}
		return a.newPassword(c.Context(), s, k, args[0])
	}
	return c
}

// resourcePassword revokes the old password of a Cluster resource's user. Only the program can add a password.
func (a commands) resourcePassword(ctx context.Context, k *app.Consent, name, which string) error {
	cluster, err := a.Cluster(ctx)
	switch {
	case err != nil:
		return err
	case cluster.Kafka != nil && len(cluster.Kafka.Listeners) > 0:
		return exit.Usage(hint.Wrap(errors.New("cannot set a password for custom listeners that a Pulumi program declares"),
			"use kafka-configs.sh on a broker's machine, with --command-config /etc/weir/kafka/login.properties"))
	case !slices.ContainsFunc(cluster.Users, func(u inventory.User) bool { return u.Name == name && u.Password }):
		return exit.Usage(fmt.Errorf("the Pulumi program declares no user %s with a password", name))
	case which == "":
		return exit.Usage(hint.Wrap(errors.New("cannot generate a password for a cluster that a Pulumi program declares"),
			"set password.%s in the resource's secrets and run pulumi up; later, run `ops user password %[1]s --revoke-old`", name))
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	s, err := a.Engine(p)
	if err != nil {
		return err
	}
	return a.revokeOldPassword(ctx, s, k, name, which)
}

func (a commands) newPassword(ctx context.Context, s *app.OpenedStack, k *app.Consent, name string) error {
	if s.Config.Passwords[name].Set() {
		return exit.Usage(hint.Wrap(fmt.Errorf("cannot generate a password for user %s: the password is set as a stack secret", name),
			"run `ops secret set password.%s`, then `ops up`; the old password remains valid", name))
	}
	err := a.WithSession(ctx, app.ReadTimeout, func(ctx context.Context, s *opsconn.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		mechanisms, err := admin.Passwords(ctx, name)
		if err == nil && len(mechanisms[name]) > 1 {
			err = hint.Wrap(fmt.Errorf("user %s still has an old password from the previous rotation", name),
				"once all clients use the new password (`ops user credentials %s`), run `ops user password %[1]s --revoke-old`", name)
		}
		return err
	})
	if err != nil {
		return err
	}
	if k.DryRun {
		_, err := fmt.Fprintf(a.Console.Out, "would generate a new password for user %s; the old password would remain valid\n", name)
		return err
	}
	rotate := func(o *drive.Options) { o.Rotate = map[string]string{name: a.Console.Now().UTC().Format(time.RFC3339)} }
	// An unhealthy result is acceptable: if a machine is down, other changes may be deferred, but password
	// changes never are.
	if err := up.With(ctx, a.App, k.Yes, rotate); err != nil && !errors.Is(err, exit.Unhealthy) {
		return err
	}
	a.Console.Note(fmt.Sprintf("user %s has a new password, which you can get with `ops user credentials %[1]s`; the old password remains valid until you run `ops user password %[1]s --revoke-old`", name))
	return nil
}

// oldPassword is the default value of --revoke-old. It selects the password that is not in the stack's state.
const oldPassword = "old"

func (a commands) revokeOldPassword(ctx context.Context, s *drive.Stack, k *app.Consent, name, which string) error {
	if which != oldPassword && !slices.Contains(access.Mechanisms(), which) {
		return exit.Usage(fmt.Errorf("invalid value %q for --revoke-old: omit the value or use one of %s", which, strings.Join(access.Mechanisms(), ", ")))
	}
	logins, err := s.Logins(ctx)
	if err != nil && which == oldPassword {
		return err
	}
	current, known := logins[name]
	switch {
	case which != oldPassword && known && which == current.Mechanism:
		return exit.Usage(fmt.Errorf("cannot revoke the %[2]s password of user %[1]s: it is the current password", name, which))
	case which != oldPassword:
		current.Mechanism = access.Other(which)
	case !known:
		return hint.Wrap(fmt.Errorf("cannot determine which password of user %s is the current one", name),
			"run `ops up`; if the user already has two passwords, %s", access.RevokeUnusedHint(name))
	}
	return a.WithSession(ctx, app.ChangeTimeout, func(ctx context.Context, s *opsconn.Session) error {
		admin, err := s.Admin(ctx)
		if err != nil {
			return err
		}
		defer admin.Close()
		mechanisms, err := admin.Passwords(ctx, name)
		if err != nil {
			return err
		}
		if !slices.Contains(mechanisms[name], current.Mechanism) {
			return hint.Wrap(fmt.Errorf("cannot revoke the old password: user %s has no %s password to replace it", name, current.Mechanism),
				"run `ops up` first")
		}
		old := slices.DeleteFunc(mechanisms[name], func(m string) bool { return m == current.Mechanism })
		if len(old) == 0 {
			a.Console.Note("user " + name + " has no old password")
			return nil
		}
		if k.DryRun {
			_, err := fmt.Fprintf(a.Console.Out, "would revoke the %[2]s password of user %[1]s\n", name, old[0])
			return err
		}
		return a.Change(ctx, k, fmt.Sprintf("revoke the %[2]s password of user %[1]s", name, old[0]), func() error {
			if err := admin.RevokePassword(ctx, name, old[0]); err != nil {
				return err
			}
			_, err = fmt.Fprintf(a.Console.Out, "revoked the old password of user %s; existing connections must reauthenticate within an hour\n", name)
			return err
		})
	})
}
