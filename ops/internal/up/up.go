// Package up implements the commands that reconcile a cluster with its stack file.
package up

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/infra/stack/containers"
	"weir/ops/internal/app"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
	"weir/provision/preflight"
	"weir/provision/workstation/consent"
)

// With runs ops up with additional provider options. It does not verify the cluster afterwards.
func With(ctx context.Context, a *app.App, confirmed bool, more func(*drive.Options)) error {
	c := commands{a}
	s, err := c.open(ctx)
	if err != nil {
		return err
	}
	if err := c.Review(ctx, s); err != nil {
		return err
	}
	if edits := c.UnappliedEdits(ctx); len(edits) > 0 {
		c.Console.Warn(app.DescribeEdits(edits) + "; this command applies them too")
		if err := c.RefuseUnsafe(s); err != nil {
			return err
		}
	}
	return c.LogEngineRun(ctx, s.With(more), func(stack *drive.Stack) error {
		err := c.up(ctx, s.Using(stack), confirmed, false)
		if errors.As(err, new(AnonymousAccessError)) { // the caller's own change is complete
			return nil
		}
		return err
	})
}

func (a commands) upCommand() *cobra.Command {
	var yes, skipVerify, claim, allowRevert bool
	var acceptKeys []string
	var readConsent func() (consent.Consent, bool)
	c := &cobra.Command{
		Use:   "up",
		Short: "Create, change, scale or upgrade the cluster to match the stack file, then verify it",
		Long: `Inspect every machine, apply the changes needed to match the stack file, and verify the cluster. You
can interrupt the command and run it again at any time.

The command first shows a summary of the changes and the restart order, and prompts for confirmation
before changing your own machines. Without a terminal, it requires --yes. Containers on this host
need neither.

A change that expires records requires --yes-delete-data. With requireConfirmation: false, that
applies only if it resets settings that were made outside the stack file, or if the topic is adopted.

Preflight checks run before any change. If one machine fails them, no machine is changed. You are
also prompted to confirm the host keys of new machines.

If a machine is down, the command updates the others, lists the deferred changes and exits with code
10. The next run that reaches the machine applies them. Brokers are restarted only if all replicas
on the other machines are in sync. New machines must be reachable, and removing a machine requires
all remaining machines to be reachable.

After kafka.security is added to a running cluster, the command exits with code 10 until a later run
has closed the unauthenticated ports, even with --no-verify.

After a Kafka upgrade, the command offers to finalize it by raising the feature levels, which is
irreversible. Without a terminal or with --yes, it skips this step; run it again with --yes-finalize
to finalize the upgrade.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := draft.Ensure(c.Context(), a.App); err != nil {
				return err
			}
			if err := a.confirmHostKeys(c.Context(), acceptKeys); err != nil {
				return err
			}
			s, err := a.open(c.Context())
			if err != nil {
				return err
			}
			if err := a.RefuseUnsafe(s); err != nil {
				return err
			}
			if claim {
				if err := containers.Claim(c.Context(), s.Project.Root, s.Config.Name); err != nil {
					return err
				}
			}
			if err := a.Review(c.Context(), s); err != nil {
				return err
			}
			given, impliesYes := readConsent()
			s.DeleteData, s.AllowRevert = len(given.ExpireRecords) > 0, allowRevert // --yes-delete-data confirms both
			s.Stack = s.With(func(o *drive.Options) { o.Consent = given })
			return a.LogEngineRun(c.Context(), s.Stack, func(stack *drive.Stack) error {
				return a.up(c.Context(), s.Using(stack), yes || impliesYes, !skipVerify)
			})
		},
	}
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	readConsent = consentFlags(c.Flags())
	c.Flags().StringSliceVar(&acceptKeys, "accept-key", nil, "verified host key `fingerprints` of new machines")
	c.Flags().BoolVar(&claim, "claim", false, "take ownership of this stack's containers and their data if their original project is lost")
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
		c.preflightCommand(), c.previewCommand(), c.upCommand(), c.repairCommand(), c.driftCommand(), c.migrateCommand(), c.downCommand(),
	}
}

// TakeOver adopts an existing cluster. It shows the plan, calls found to print additional details, prompts for
// confirmation, and runs ops up.
func TakeOver(ctx context.Context, shared *app.App, yes bool, found func()) error {
	a := commands{shared}
	s, err := a.Open(ctx)
	if err != nil {
		return err
	}
	if err := a.RefuseUnsafe(s); err != nil {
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
		yes, err := a.Console.Confirm("Adopt this cluster?")
		if err != nil {
			return err
		}
		if !yes {
			return hint.Wrap(fmt.Errorf("no changes were made to the machines, and %s was kept", app.Relative(s.Project.StackFile(s.Name))),
				"to adopt the cluster later, run `ops up --stack %s`", s.Name)
		}
	}
	return a.LogEngineRun(ctx, s.Stack, func(stack *drive.Stack) error { return a.up(ctx, s.Using(stack), true, true) })
}

func (a commands) withoutFlag(c *cobra.Command) {
	c.Flags().StringSliceVar(&a.ExcludedMachines, "without", nil, "new `machines` to skip, as if they were not in the stack file yet")
}

// open opens the stack, excluding the machines named by --without. They must be new, because excluding an
// existing machine would remove it from the cluster.
func (a commands) open(ctx context.Context) (*app.OpenedStack, error) {
	without := a.ExcludedMachines
	a.ExcludedMachines = nil
	s, err := a.Open(ctx)
	if err != nil || len(without) == 0 {
		return s, err
	}
	hosts := s.Hosts()
	for _, name := range without {
		if hosts[name] {
			return nil, exit.Usage(fmt.Errorf("--without only accepts new machines, but %s is already part of the cluster", name))
		}
	}
	a.ExcludedMachines = without
	return a.Open(ctx)
}

// canExclude reports whether the stack file is still valid without the given machines.
func (a commands) canExclude(p drive.Project, machines []string) bool {
	rest := *a.App
	rest.ExcludedMachines = machines
	_, err := rest.ReadConfig(p)
	return err == nil
}

// hintWithout suggests --without if only new machines failed preflight.
func (a commands) hintWithout(s *app.OpenedStack, report preflight.Report) {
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
	if out := slices.Concat(a.ExcludedMachines, failed); a.canExclude(s.Project, out) {
		a.Console.Note(fmt.Sprintf("%s can join later; to update the other machines now, run `ops up --without %s`", strings.Join(failed, ", "), strings.Join(out, ",")))
	}
}
