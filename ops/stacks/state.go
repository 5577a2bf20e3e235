package stacks

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"weir/ops/app"
)

func (a commands) stateCommand() *cobra.Command {
	return app.Subcommands(&cobra.Command{Use: "state", Short: "Show where Pulumi keeps a stack's state, or move it to a place for a team"},
		a.showStateCommand(), a.moveStateCommand(), a.unlockStateCommand())
}

func (a commands) unlockStateCommand() *cobra.Command {
	var k *app.Consent
	c := &cobra.Command{
		Use:   "unlock",
		Short: "End the lock of a run that died on another computer, as a cancelled job of a pipeline does",
		Long: `unlock shows who has the stack, since when and on which computer, and asks whether that run is dead.
Locks of dead runs of this computer need no command: the next run clears them. The next up goes
on where the dead one ended.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := a.projectStack()
			if err != nil {
				return err
			}
			held, err := s.Place.Holder(c.Context())
			switch {
			case err != nil:
				return err
			case held == nil:
				a.Console.Note("no run has stack " + a.Stack)
				return nil
			case held.Lives:
				return held
			}
			return a.Change(c.Context(), k, fmt.Sprintf("end the lock of %s, which is dead (if it lives, two runs change the cluster at once)", held.Holder), func() error {
				if now, err := s.Place.Holder(c.Context()); err != nil || now == nil || now.Holder != held.Holder {
					return errors.Join(err, errors.New("nothing was changed: that run no longer has the lock"))
				}
				if err := s.Place.Unlock(c.Context()); err != nil {
					return err
				}
				a.Console.Note("its lock is gone; the next up goes on where that run ended")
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
		Short: "Print the URL of the state, and what else of the stack is on this computer alone",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			p, err := a.Project()
			if err != nil {
				return err
			}
			fmt.Fprintln(a.Console.Out, p.BackendURL(a.Stack))
			here := p.LocalFiles(a.Stack)
			for _, item := range slices.Sorted(maps.Keys(here)) {
				fmt.Fprintf(a.Console.Out, "on this computer alone: %s, %s\n", item, app.Relative(here[item]))
			}
			return nil
		},
	}
}

func (a commands) moveStateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "move URL",
		Short: "Move the state to a backend that a team shares",
		Long: `move copies the stack's state to one of Pulumi's backends, and writes its URL into Pulumi.yaml:

  s3://BUCKET, gs://BUCKET, azblob://CONTAINER   with the login of their own tools
  https://api.pulumi.com                         Pulumi Cloud, after pulumi login
  file:///srv/states                             a directory that all computers share

Colleagues need Pulumi.yaml, the stack file and the passphrase, .weir/passphrase. The copy here
stays, renamed. Stacks whose state is in .weir stay there until they are moved; those that are
shared already move together.`,
		Example: `  ops state move s3://our-states --stack prod`,
		Args:    app.One,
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
				a.Conceal(password)
			}
			if err := a.LogDone(c.Context(), "the place of the state"); err != nil {
				return err
			}
			a.Console.Note("the state of stack " + a.Stack + " is at " + args[0] + "; commit Pulumi.yaml, and give colleagues the passphrase in " + app.Relative(s.Project.PassphraseFile()))
			return nil
		},
	}
}
