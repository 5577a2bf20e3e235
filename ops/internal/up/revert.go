package up

import (
	"context"
	"fmt"
	"strings"

	"weir/ops/internal/drive"
	"weir/ops/internal/drive/revert"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// maxListedReverts limits the settings that a message lists.
const maxListedReverts = 10

// describeReverts lists the applied changes that an outdated stack file would undo.
func describeReverts(reverts []revert.Revert) string {
	var text strings.Builder
	fmt.Fprintf(&text, "this checkout is out of date, and its stack file would undo %s:", phrase.Count(len(reverts), "applied change"))
	for _, r := range reverts[:min(len(reverts), maxListedReverts)] {
		fmt.Fprintf(&text, "\n  %s", table.Clean(fmt.Sprintf("%s (%v)", r.Change, r.Update)))
	}
	if more := len(reverts) - maxListedReverts; more > 0 {
		fmt.Fprintf(&text, "\n  and %d more", more)
	}
	return text.String()
}

// revertWarning returns the warning for a preview that up would refuse, or "".
func revertWarning(ctx context.Context, s *drive.Stack) string {
	reverts, err := s.Reverts(ctx)
	switch {
	case err != nil:
		return "cannot check whether this checkout is out of date: " + err.Error()
	case len(reverts) > 0:
		return describeReverts(reverts) + "\nrun git pull first; `ops up` rejects this plan without --allow-revert"
	}
	return ""
}

// refuseReverts fails if the stack file would undo a change that this checkout has not seen. An unreadable history
// only causes a warning, so that it cannot block an urgent repair.
func (r *run) refuseReverts(ctx context.Context) error {
	if r.stack.AllowRevert {
		return nil
	}
	reverts, err := r.stack.Reverts(ctx)
	if err != nil && ctx.Err() == nil {
		r.Console.Warn("cannot check whether this checkout is out of date: " + err.Error())
	}
	if len(reverts) == 0 {
		return ctx.Err()
	}
	return hint.Wrap(fmt.Errorf("no changes were made: %s", describeReverts(reverts)),
		"run git pull and try again; if the revert is intended, run `ops up --stack %s --allow-revert` (docs/teams.md#outdated-checkouts)", r.stack.Name)
}
