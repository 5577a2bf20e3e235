package up

import (
	"errors"
	"fmt"

	"weir/ops/app"
	"weir/ops/drive"
	"weir/ops/ui"
	"weir/ops/up/plan"
)

// confirmChanges shows a summary of the plan, and asks before machines are changed that weir did
// not create. Without a terminal it warns and continues: scripts from before there was a question
// rely on that.
func (a commands) confirmChanges(s *app.Opened, confirmed bool, d plan.Document, progress *ui.Progress) error {
	if !d.Changes { // only what is kept of the stack differs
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

// errNotFinished is the error of a step that cannot be undone and was not confirmed.
var errNotFinished = errors.New("nothing was changed, as one step cannot be undone")

// refuseFinal fails where a step cannot be undone and no question can be asked. --yes does not
// confirm such a step: scripts from before there was one pass it.
func (a commands) refuseFinal(s *app.Opened, confirmed bool, d plan.Document) error {
	final := d.Final()
	if final == "" || s.Options.Finish || !confirmed && a.Console.Interactive {
		return nil
	}
	return fmt.Errorf("%w: %s; to take it: bin/ops up --stack %s --yes-finish", errNotFinished, final, s.Name)
}

// confirmFinal asks before a step that cannot be undone.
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

// confirmedFinal says that the steps that cannot be undone were confirmed.
func confirmedFinal(o *drive.Options) { o.Finish = true }
