package up

import (
	"errors"
	"fmt"

	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/ui"
	"weir/ops/up/plan"
)

// confirmChanges shows a summary of the plan, and prompts before changing machines that weir did not create.
// Without a terminal, it warns and continues, because scripts that predate the prompt rely on that.
func (a commands) confirmChanges(s *app.Opened, confirmed bool, d plan.Document, progress *ui.Progress) error {
	if !d.Changes { // only the stored state differs
		return nil
	}
	if err := plan.WriteSummary(a.Console.Err, d, a.Console.ErrStyle); err != nil {
		return err
	}
	switch {
	case confirmed || !s.HasExistingMachines():
		return nil
	case !a.Console.Interactive:
		a.Console.Warn("there is no terminal to confirm on, so the machines are changed without confirmation; --yes does the same without this warning")
		return nil
	}
	a.Console.Note("to see each step and each line of a file: bin/ops preview --stack " + s.Name)
	yes, err := progress.Confirm(fmt.Sprintf("Change stack %s?", s.Name))
	if err != nil {
		return err
	}
	if !yes {
		return app.ErrNothingChanged
	}
	return nil
}

// errNotFinished is returned if an irreversible step was not confirmed.
var errNotFinished = errors.New("nothing was changed, as one step cannot be undone")

// refuseFinal returns an error if the plan has an irreversible step and the user cannot be prompted. --yes does
// not confirm such a step, because scripts that predate irreversible steps pass that flag.
func (a commands) refuseFinal(s *app.Opened, confirmed bool, d plan.Document) error {
	final := d.Final()
	if final == "" || s.Options.Finish || !confirmed && a.Console.Interactive {
		return nil
	}
	return fmt.Errorf("%w: %s; to take it: bin/ops up --stack %s --yes-finish", errNotFinished, final, s.Name)
}

// confirmFinal prompts the user before an irreversible step.
func (a commands) confirmFinal(s *app.Opened, d plan.Document, progress *ui.Progress) (*app.Opened, error) {
	final := d.Final()
	if final == "" || s.Options.Finish {
		return s, nil
	}
	a.Console.Note("this step cannot be undone: " + final)
	answer, err := progress.Ask(fmt.Sprintf("Take it on stack %s? Type finish:", s.Name))
	if err != nil {
		return s, err
	}
	if answer != "finish" {
		return s, app.ErrNothingChanged
	}
	return s.Using(s.With(confirmedFinal)), nil
}

// confirmedFinal sets the option that marks irreversible steps as confirmed.
func confirmedFinal(o *drive.Options) { o.Finish = true }
