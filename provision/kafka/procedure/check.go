package procedure

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/message/hint"
)

// Check returns an error unless the table lets a request proceed while a procedure is unfinished. It is for callers
// that have detected both themselves. details holds pairs of a placeholder and its value. The error of a request that
// waits has no hint, because a gate reports it while it retries.
func Check(unfinished, request Kind, details ...string) error {
	rule, fill := Decide(unfinished, request), strings.NewReplacer(details...).Replace
	switch {
	case rule.Verdict == Proceeds:
		return nil
	case rule.Reason == "":
		return fmt.Errorf("cannot %s: the %s has not finished", request.Request(), unfinished.Title())
	case rule.Verdict == Waits:
		return errors.New(fill(rule.Reason))
	}
	return hint.Wrap(errors.New(fill(rule.Reason)), "%s", fill(rule.Next))
}

// Check returns an error unless a request may proceed despite every unfinished procedure. A request that waits may
// begin, because its gates do the waiting. Only the record of a reassignment shows whose moves are in progress.
func (o Observation) Check(request Kind) error {
	for _, u := range o.Unfinished {
		switch rule := Decide(u.Kind, request); {
		case rule.Verdict != Refused, rule.When == foreignMoves, rule.When == votersChanged && !o.votersChanged:
		case rule.Reason == "":
			return hint.Wrap(errors.New(u.String()), "%s", u.Next)
		default:
			return Check(u.Kind, request)
		}
	}
	return nil
}

// CheckDrain returns an error if an update to the target layout must not begin with a drain, because the table refuses
// the drain or the update that follows it.
// earlier lists the layouts of unfinished updates.
func CheckDrain(target, applied Layout, earlier ...Layout) error {
	begun := Between(target, append([]Layout{applied}, earlier...)...)
	requests := append(slices.Clone(begun), Drain)
	if applied.KRaft && applied.ZooKeeper {
		begun = append(begun, DualWrite)
	}
	for _, unfinished := range begun {
		for _, request := range requests {
			if Decide(unfinished, request).When != "" { // only the update can evaluate the condition
				continue
			}
			if err := Check(unfinished, request, "VERSION", applied.Version); err != nil {
				return err
			}
		}
	}
	return nil
}
