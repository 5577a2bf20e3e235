package stacks

import (
	"context"
	"errors"
	"fmt"

	"weir/ops/draft"
	"weir/ops/exit"
)

// pin fetches each machine's host key, shows the fingerprints, and pins the keys if the user confirms them.
func (a commands) pin(ctx context.Context, d *draft.Draft) error {
	if d.SSH.Jump != nil {
		return exit.Usage(errors.New("--scan does not go through a jump host; use --known-hosts"))
	}
	if !a.Console.Interactive {
		return exit.Usage(errors.New("--scan shows fingerprints for a person to compare, and there is no terminal; use --known-hosts with a file of keys that you have compared, in the form that ssh-keyscan prints"))
	}
	var offers []draft.Offer
	for i := range d.Machines {
		m := &d.Machines[i]
		offer, err := draft.ScanKey(ctx, m.Name, m.Address, m.Port)
		if err != nil {
			return fmt.Errorf("machine %s (%s): ask for its key: %w", m.Name, m.Address, err)
		}
		m.HostKey = offer.Line()
		offers = append(offers, offer)
	}
	yes, err := draft.ConfirmKeys(a.Console, offers)
	if err != nil {
		return err
	}
	if !yes {
		return errors.New("the keys were not confirmed; nothing was written")
	}
	return nil
}
