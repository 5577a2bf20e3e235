// Package up implements the commands that reconcile a cluster with its stack file.
package up

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/draft"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/provision/preflight"
)

// With runs ops up with additional provider options. It does not verify the cluster afterwards.
func With(ctx context.Context, a *app.App, confirmed bool, more func(*drive.Options)) error {
	c := commands{a}
	s, err := c.open()
	if err != nil {
		return err
	}
	if err := c.Review(ctx, s); err != nil {
		return err
	}
	return c.LogEngineRun(ctx, s.With(more), func(stack *drive.Stack) error {
		return c.up(ctx, s.Using(stack), confirmed, false)
	})
}

func (a commands) upCommand() *cobra.Command {
	var yes, skipVerify, yesDeleteData, yesFinish, yesClose, claim, allowRevert bool
	var giveUp, acceptKeys []string
	c := &cobra.Command{
		Use:   "up",
		Short: "Make the cluster what its config declares, and verify it",
		Long: `up looks at every machine, changes what differs from the stack's config, and
ends by verifying the cluster. It may be interrupted, and run again, at any time.

It begins with a summary: how many changes on which machines, and what restarts in which
order. It asks before it changes machines of your own. Without a terminal it continues with
a warning. Containers on this computer are changed without asking.

It runs the checks of preflight first: where a machine is not fit, nothing is changed
on any. It shows the host keys of machines that are new, and asks whether they are theirs.

While a machine of the cluster is off, up changes the others, and exits 10. It names what has
to wait: the first up that reaches the machine does it. Brokers restart only if all replicas are
in sync without the machine. New machines are needed, and all of them where one leaves.

After an upgrade of Kafka it asks whether to raise the cluster's feature levels, which cannot
be undone. It does not without a terminal, or with --yes: run it again then, with --yes-finish.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := draft.Ensure(c.Context(), a.App); err != nil {
				return err
			}
			if err := a.confirmHostKeys(c.Context(), acceptKeys); err != nil {
				return err
			}
			s, err := a.open()
			if err != nil {
				return err
			}
			if claim {
				if err := stack.Claim(c.Context(), s.Project.Root, s.Config.Name); err != nil {
					return err
				}
			}
			if err := a.Review(c.Context(), s); err != nil {
				return err
			}
			s.DeleteData, s.AllowRevert = yesDeleteData, allowRevert
			s.Stack = s.With(func(o *drive.Options) { o.GiveUp, o.Finish, o.CloseAnyway = giveUp, yesFinish, yesClose })
			return a.LogEngineRun(c.Context(), s.Stack, func(stack *drive.Stack) error {
				return a.up(c.Context(), s.Using(stack), yes || yesDeleteData || yesFinish || yesClose, !skipVerify)
			})
		},
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	c.Flags().BoolVar(&yesDeleteData, "yes-delete-data", false, "do not ask, and delete the data of what was removed from the config, where deleteData was applied before")
	c.Flags().BoolVar(&yesFinish, "yes-finish", false, "do not ask, and take steps that cannot be undone")
	c.Flags().BoolVar(&yesClose, "yes-close", false, "do not ask, and close the open ports of a cluster with kafka.security although clients without a certificate or password are connected")
	c.Flags().StringSliceVar(&giveUp, "give-up", nil, "`topics` that may start empty when a broker has lost its data and no other has a copy: their records are lost")
	c.Flags().StringSliceVar(&acceptKeys, "accept-key", nil, "`fingerprints` of host keys that you have compared with those of the machines that are new")
	c.Flags().BoolVar(&claim, "claim", false, "take over containers of this stack's name, with their data, whose own project is lost")
	c.Flags().BoolVar(&allowRevert, "allow-revert", false, "apply the stack file even if this checkout is out of date and would undo a later change")
	a.withoutFlag(c)
	c.Flags().BoolVar(&skipVerify, "no-verify", false, "do not verify the cluster afterwards")
	return c
}

// commands is the receiver for this package's command implementations.
type commands struct{ *app.App }

// Commands returns the commands that compare a cluster with its stack file and apply changes.
func Commands(a *app.App) []*cobra.Command {
	c := commands{a}
	return []*cobra.Command{
		c.preflightCommand(), c.previewCommand(), c.upCommand(), c.driftCommand(), c.refreshCommand(),
		c.migrateCommand(), c.downCommand(),
	}
}

// TakeOver adopts an existing cluster. It shows the plan, calls found to print additional details, prompts for
// confirmation, and runs ops up.
func TakeOver(ctx context.Context, shared *app.App, yes bool, found func()) error {
	a := commands{shared}
	s, err := a.Open()
	if err != nil {
		return err
	}
	if err := a.Review(ctx, s); err != nil {
		return err
	}
	d, _, err := a.preview(ctx, s.Stack, false, func(drive.Event) {})
	if err := errors.Join(a.showPlan(d, planFlags{format: app.Table, lines: true}), err); err != nil {
		return err
	}
	found()
	if !yes {
		yes, err := a.Console.Confirm("Take over this cluster?")
		if err != nil {
			return err
		}
		if !yes {
			return fmt.Errorf("nothing was changed on the machines; %s stays; to take over with it: bin/ops up --stack %s", app.Relative(s.Project.StackFile(s.Name)), s.Name)
		}
	}
	return a.LogEngineRun(ctx, s.Stack, func(stack *drive.Stack) error { return a.up(ctx, s.Using(stack), true, true) })
}

func (a commands) withoutFlag(c *cobra.Command) {
	c.Flags().StringSliceVar(&a.Without, "without", nil, "new `machines` to leave out, as if the stack file did not list them yet: the rest does not wait for them")
}

// open opens the stack, excluding the machines named by --without. They must be new, because excluding an
// existing machine would remove it from the cluster.
func (a commands) open() (*app.Opened, error) {
	without := a.Without
	a.Without = nil
	s, err := a.Open()
	if err != nil || len(without) == 0 {
		return s, err
	}
	hosts := s.Hosts()
	for _, name := range without {
		if hosts[name] {
			return nil, exit.Usage(fmt.Errorf("--without %s: it is part of the cluster, which would lose it", name))
		}
	}
	a.Without = without
	return a.Open()
}

// canExclude reports whether the stack file is still valid without the given machines.
func (a commands) canExclude(p drive.Project, machines []string) bool {
	rest := *a.App
	rest.Without = machines
	_, err := rest.ReadConfig(p)
	return err == nil
}

// hintWithout suggests --without if only new machines failed preflight.
func (a commands) hintWithout(s *app.Opened, report preflight.Report) {
	var failed []string
	for _, f := range report.Findings(preflight.Refuse) {
		if !slices.Contains(failed, f.Machine) {
			failed = append(failed, f.Machine)
		}
	}
	hosts := s.Hosts()
	if len(hosts) == 0 || len(failed) == 0 || slices.ContainsFunc(failed, func(name string) bool { return hosts[name] }) {
		return
	}
	if out := slices.Concat(a.Without, failed); a.canExclude(s.Project, out) {
		a.Console.Note(fmt.Sprintf("%s can join later: to change the rest now, run bin/ops up --without %s", strings.Join(failed, ", "), strings.Join(out, ",")))
	}
}
