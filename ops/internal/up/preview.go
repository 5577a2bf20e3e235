package up

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/ui"
	"weir/ops/internal/up/plan"
	"weir/provision/kafka/data/expiry"
	"weir/provision/workstation/runlog"
)

func (a commands) previewCommand() *cobra.Command {
	var format *app.Format
	var scripts, lines bool
	c := &cobra.Command{
		Use:   "preview",
		Short: "Show the changes that ops up would make, including file diffs",
		Long: `Inspect every machine and show the changes that ops up would make, without applying them.

The output starts with a summary of the changes, the records that they expire and the restart order.
It then lists the steps in execution order: file diffs, units, users, packages, directories,
releases, links, kernel settings, topics and jobs, along with the order of the machines and the
health checks for each restart. On a first installation, file contents are shown only with --diff.
Secrets are masked.

If another run is changing the stack, the command warns that the plan may change.

The exit code is 0 whether or not there are changes (see "changes" in the JSON output). It is 1 if
ops up would fail before making any change, in which case the known part of the plan is still shown.

Use -o markdown to format the plan, including any error, as a GitHub or GitLab comment.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			shown := false
			defer func() {
				if err != nil && !shown && *format == app.Markdown { // the command failed before producing a plan
					_ = plan.WriteMarkdown(a.Console.Out, plan.Document{Stack: a.Stack, Error: a.ExpandCommands(err.Error())}, lines)
				}
			}()
			s, err := a.open(c.Context())
			if err != nil {
				return err
			}
			if err := a.RefuseUnsafe(s); err != nil {
				return err
			}
			if err := a.Review(c.Context(), s); err != nil {
				return err
			}
			if run := a.RunInProgress(); run != "" {
				a.Console.Warn(run + "; this plan may change until it finishes")
			}
			a.avoidRefusedRepair(c.Context(), s.Stack)
			watch, preflight := a.beginPreflight(c.Context(), s, "would not start")
			d, changes, err := a.preview(c.Context(), offeringDrain(s.Stack, a.Console.Interactive), scripts, watch)
			err = errors.Join(preflight(changes, err), err)
			shown = d.Stack != ""
			d.Error = a.ExpandCommands(d.Error)
			d.Warnings = append(d.Warnings, a.warnAboutJobs(c.Context(), s, d)...)
			if *format == app.Markdown {
				for _, w := range catalog.Warnings(s.Config) {
					d.Warnings = append(d.Warnings, w.String())
				}
			}
			err = errors.Join(a.showPlan(d, planFlags{*format, scripts, lines}), err)
			if err == nil && *format == app.Table && !scripts {
				a.noteTopics(c.Context(), d)
			}
			if final := d.Final(); final != "" {
				a.Console.Note("this step cannot be undone: " + final + "; `ops up` will prompt for confirmation (in scripts, pass --yes-finalize)")
			}
			return err
		},
	}
	a.withoutFlag(c)
	format = app.OutputIn(c, app.Table, app.JSON, app.YAML, app.Markdown)
	c.Flags().BoolVar(&scripts, "script", false, "show the exact scripts that would run on the machines; downloads the releases to determine their sizes")
	c.Flags().BoolVar(&lines, "diff", false, "show the contents of all files, even on a first installation")
	return c
}

// planFlags holds the flags that control how a plan is printed.
type planFlags struct {
	format app.Format
	// scripts prints the scripts instead of the plan. lines prints the contents of every file.
	scripts, lines bool
}

// preview computes a plan without waiting for a run in progress.
func (a commands) preview(ctx context.Context, s *drive.Stack, scripts bool, watch drive.Observer) (plan.Document, event.Changes, error) {
	progress := a.Console.NewProgress()
	defer progress.StartHeartbeat("checking the machines")()
	s = s.With()
	s.ReadOnly = true
	d, changes, err := a.plan(ctx, s, progress, scripts, watch)
	if refused := s.Options.ExpireRecords.Check(d.Expiries); refused != nil {
		warning := a.ExpandCommands(refused.Error())
		a.Console.Warn(warning)
		d.Warnings = append(d.Warnings, warning)
	}
	if changes.Any() {
		if warning := a.ExpandCommands(revertWarning(ctx, s)); warning != "" {
			a.Console.Warn(warning)
			d.Warnings = append(d.Warnings, warning)
		}
	}
	return d, changes, err
}

// plan combines the engine's and the provider's plans. On error, it returns as much of the plan as is known.
// watch receives the engine's events.
func (a commands) plan(ctx context.Context, s *drive.Stack, progress *ui.Progress, scripts bool, watch drive.Observer) (plan.Document, event.Changes, error) {
	var collector plan.Collector
	var changes event.Changes
	var planErr error
	plans, err := recordPlans(s, func(s *drive.Stack) {
		// A refused expiry would end the preview early, so the caller checks the complete plan instead.
		changes, planErr = s.With(func(o *drive.Options) { o.Scripts, o.ExpireRecords = scripts, expiry.ConsentToAll(true) }).Plan(ctx, func(e drive.Event) {
			collector.Event(e)
			progress.Warning(e)
			watch(e)
		})
	})
	if err != nil {
		return plan.Document{}, changes, errors.Join(planErr, err)
	}
	d := collector.Document(s.Name, plans)
	d.Complete(a.ExpandCommands)
	if planErr != nil {
		d.Error = planErr.Error()
	}
	return d, changes, planErr
}

// recordPlans returns the plans that the provider records during an operation. An update records only its refresh.
func recordPlans(s *drive.Stack, operate func(*drive.Stack)) ([]runlog.Entry, error) {
	dir, err := os.MkdirTemp("", "weir-plans-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) // best effort; it is a temporary directory
	file := filepath.Join(dir, "plans")
	operate(s.With(func(o *drive.Options) { o.Plans = file }))
	plans, _, err := runlog.Read(file)
	if errors.Is(err, os.ErrNotExist) { // there was nothing to plan
		return nil, nil
	}
	return plans, err
}

func (a commands) showPlan(d plan.Document, flags planFlags) error {
	switch {
	case d.Stack == "": // no plan was produced
		return nil
	case flags.format == app.JSON, flags.format == app.YAML:
		return a.ShowRaw(flags.format, d) // do not expand commands in file contents
	case flags.format == app.Markdown:
		return plan.WriteMarkdown(a.Console.Out, d, flags.lines)
	case flags.scripts:
		return plan.WriteScripts(a.Console.Out, d)
	case d.Error != "" && len(d.Resources) == 0:
		return nil
	}
	return plan.Write(a.Console.Out, d, a.Console.OutStyle, flags.lines)
}
