package stacks

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/exit"
	"weir/ops/internal/stacks/validate"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

func (a commands) validateCommand() *cobra.Command {
	var format *app.Format
	var against string
	var requireHarmless bool
	c := &cobra.Command{
		Use:   "validate",
		Short: "Check the stack file offline, and summarize its changes since a Git commit",
		Long: `Check the stack file without secrets, state, network or machines. The command runs nothing that the
file names, and opens no key or archive, so it is suitable for pull requests.

With --against, it also summarizes the change since a Git commit: what ops up refuses, what can
delete or expire data, whose access changes, what restarts, and which effects are unknown. It compares
files, so it does not see drift or changes that were never applied. ops preview checks the cluster.

The exit code is 0 if the file is valid, and 2 if it is invalid or the commit does not exist. With
--require-harmless, it is 11 if a change is refused, can affect data or access, or has an unknown effect.`,
		Example: `  ops validate --stack prod
  ops validate --stack prod --against origin/main -o markdown
  ops validate --stack prod --against origin/main --require-harmless`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if requireHarmless && !c.Flags().Changed("against") {
				return exit.Usage(errors.New("--require-harmless needs --against"))
			}
			a.Offline = true
			d, err := a.validate(c.Context(), against, c.Flags().Changed("against"))
			if err != nil {
				d.Error = a.ExpandCommands(hint.Message(err))
			}
			if err = errors.Join(err, a.showValidation(d, *format)); err == nil && requireHarmless && d.NeedingReview() > 0 {
				a.Console.Fail("a review is required for " + phrase.Count(d.NeedingReview(), "change"))
				return exit.NeedsReview
			}
			return err
		},
	}
	c.Flags().StringVar(&against, "against", "", "summarize the changes since this Git branch, tag or commit (`ref`)")
	c.Flags().BoolVar(&requireHarmless, "require-harmless", false, "exit with 11 unless every change since --against is known to be harmless")
	format = app.OutputIn(c, app.Table, app.JSON, app.YAML, app.Markdown)
	return c
}

func (a commands) validate(ctx context.Context, against string, compare bool) (validate.Document, error) {
	p, err := a.Project()
	if err == nil && compare && against == "" { // usually an unset variable in a pipeline
		err = exit.Usage(errors.New("--against needs a Git branch, tag or commit"))
	}
	if err != nil {
		return validate.Document{Stack: a.Stack}, err
	}
	run := func() (validate.Document, error) { return validate.Run(ctx, p, a.Stack, against) }
	d, err := app.Interruptible(ctx, run)
	d.Stack = a.Stack
	return d, err
}

func (a commands) showValidation(d validate.Document, format app.Format) error {
	switch format {
	case app.JSON, app.YAML:
		return a.ShowRaw(format, d)
	case app.Markdown:
		_, err := io.WriteString(a.Console.Out, validate.Markdown(d))
		return err
	}
	for _, w := range d.Warnings {
		a.Console.Warn(w.String())
	}
	_, err := io.WriteString(a.Console.Out, validate.Text(d, a.Console.OutStyle))
	return err
}
