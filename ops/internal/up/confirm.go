package up

import (
	"errors"
	"fmt"

	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui"
	"weir/ops/internal/up/plan"
	"weir/provision/message/hint"
	"weir/provision/workstation/consent"
)

// confirmChanges shows a summary of the plan, and prompts before changing machines that weir did not create.
func (a commands) confirmChanges(s *app.OpenedStack, confirmed bool, d plan.Document, progress *ui.Progress) error {
	if !d.Changes { // only the stored state differs
		return nil
	}
	if err := plan.WriteSummary(a.Console.Err, d, a.Console.ErrStyle); err != nil {
		return err
	}
	if err := s.Options.ExpireRecords.Check(d.Expiries); err != nil {
		return fmt.Errorf("no changes were made: %w", err)
	}
	if err := a.refuseUnattended(s, confirmed); err != nil {
		return err
	}
	switch {
	case confirmed || !s.HasExistingMachines():
		return nil
	case !a.Console.Interactive:
		return nil // the stack has requireConfirmation: false
	}
	a.Console.Note("to see every step and file diff, run " + previewCommandOf(s))
	yes, err := progress.Confirm(fmt.Sprintf("Apply these changes to stack %s?", s.Name))
	if err != nil {
		return err
	}
	if !yes {
		return app.ErrNothingChanged
	}
	return nil
}

// refuseUnattended returns an error if the stack file requires a confirmation and the user cannot be prompted.
func (a commands) refuseUnattended(s *app.OpenedStack, confirmed bool) error {
	if confirmed || a.Console.Interactive || !s.HasExistingMachines() || !s.Config.RequiresConfirmation() {
		return nil
	}
	refusal := errors.New("no changes were made: the plan needs confirmation, but stdin is not a terminal")
	return exit.Usage(hint.Wrap(refusal,
		"review the plan with %s, then pass --yes to confirm", previewCommandOf(s)))
}

// previewCommandOf returns the command that shows the plan of this run.
func previewCommandOf(s *app.OpenedStack) string {
	if s.Options.Repair != nil {
		return "`ops repair --dry-run`"
	}
	return "`ops preview --stack " + s.Name + "`"
}

// errNotFinished is returned if an irreversible step was not confirmed.
var errNotFinished = errors.New("no changes were made because an irreversible step requires confirmation")

// refuseFinal returns an error if the plan has an irreversible step and the user cannot be prompted. --yes does
// not confirm such a step, because scripts that predate irreversible steps pass that flag.
func (a commands) refuseFinal(s *app.OpenedStack, confirmed bool, d plan.Document) error {
	final := d.Final()
	if final == "" || s.Options.Finalizes() || !confirmed && a.Console.Interactive {
		return nil
	}
	return hint.Wrap(fmt.Errorf("%w: %s", errNotFinished, final),
		"review the plan with `ops preview --stack %s`, then confirm with `ops up --stack %[1]s --yes-finalize`", s.Name)
}

// confirmFinal prompts the user before an irreversible step.
func (a commands) confirmFinal(s *app.OpenedStack, d plan.Document, progress *ui.Progress) (*app.OpenedStack, error) {
	final := d.Final()
	if final == "" || s.Options.Finalizes() {
		return s, nil
	}
	a.Console.Note("this step cannot be undone: " + final)
	answer, err := progress.Prompt(fmt.Sprintf("Type \"finalize\" to run this step on stack %s:", s.Name))
	if err != nil {
		return s, err
	}
	if answer != "finalize" && answer != "finish" {
		return s, app.ErrNothingChanged
	}
	return s.Using(s.With(confirmedFinal)), nil
}

// confirmedFinal sets the option that marks irreversible steps as confirmed.
func confirmedFinal(o *drive.Options) { o.Finalize = []string{consent.All} }
