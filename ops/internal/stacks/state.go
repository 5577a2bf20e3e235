package stacks

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
)

func (a commands) stateCommand() *cobra.Command {
	return app.Subcommands(&cobra.Command{Use: "state", Short: "Show, move or unlock a stack's Pulumi state"},
		a.showStateCommand(), a.moveStateCommand(), a.unlockStateCommand())
}

func (a commands) unlockStateCommand() *cobra.Command {
	var k *app.Consent
	c := &cobra.Command{
		Use:   "unlock",
		Short: "Release a stale lock left by a run on another host, such as a canceled CI job",
		Long: `Display the holder of the stack's lock (user, host and start time), and release the lock after you
confirm that the run is no longer active. The next ops up resumes the interrupted run.

Stale locks left by runs on this host are removed automatically by the next run.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			held, err := s.Store.Holder(c.Context())
			switch {
			case err != nil:
				return err
			case held == nil:
				a.Console.Note("stack " + a.Stack + " is not locked")
				return nil
			case held.HolderAlive:
				return held
			}
			return a.Change(c.Context(), k, fmt.Sprintf("release the lock held by %s (if it is still running, two runs could change the cluster concurrently)", held.Holder), func() error {
				if now, err := s.Store.Holder(c.Context()); err != nil || now == nil || now.Holder != held.Holder {
					return errors.Join(err, errors.New("no changes were made: that run no longer holds the lock"))
				}
				if err := s.Store.Unlock(c.Context()); err != nil {
					return err
				}
				a.Console.Note("released the lock; to resume the interrupted run, use `ops up`")
				return nil
			})
		},
	}
	k = app.ConsentFlags(c)
	return c
}

func (a commands) showStateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show",
		Short: "Print the state backend URL and the stack's files that exist only on this host",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			p, err := a.Project()
			if err != nil {
				return err
			}
			fmt.Fprintln(a.Console.Out, p.BackendURL(a.Stack))
			here := p.LocalFiles(a.Stack)
			for _, item := range slices.Sorted(maps.Keys(here)) {
				fmt.Fprintf(a.Console.Out, "only on this host: %s (%s)\n", item, app.Relative(here[item]))
			}
			return nil
		},
	}
}

func (a commands) moveStateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "move URL",
		Short: "Move the state to a shared backend",
		Long: `Copy the stack's state to a Pulumi backend and write the backend URL to Pulumi.yaml:

  s3://BUCKET, gs://BUCKET, azblob://CONTAINER   object storage, using your cloud credentials
  https://api.pulumi.com                         Pulumi Cloud, after pulumi login
  file:///srv/states                             a directory shared by all hosts

Teammates need Pulumi.yaml, the stack file and .weir/passphrase. The local copy of the state is
renamed, not deleted. Other stacks with a state in .weir stay there until you move them, but stacks
that already use a shared backend move together.`,
		Example: `  ops stack state move s3://our-states --stack prod`,
		Args:    app.ExactlyOne,
		RunE: func(c *cobra.Command, args []string) error {
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			if err := s.Move(c.Context(), args[0]); err != nil {
				return err
			}
			if to, err := url.Parse(args[0]); err == nil {
				password, _ := to.User.Password()
				a.Redact(password)
			}
			if err := a.LogDone(c.Context(), "state backend"); err != nil {
				return err
			}
			a.Console.Note("moved the state of stack " + a.Stack + " to " + args[0] + "; commit Pulumi.yaml and share the passphrase in " + app.Relative(s.Project.PassphraseFile()) + " with your team")
			return nil
		},
	}
}
