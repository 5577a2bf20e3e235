package stacks

import (
	"context"
	"errors"
	"fmt"

	"weir/ops/internal/draft"
	"weir/ops/internal/exit"
	"weir/provision/hint"
)

// pin fetches each machine's host key, shows the fingerprints, and pins the keys if the user confirms them.
func (a commands) pin(ctx context.Context, d *draft.Draft) error {
	if d.SSH.Jump != nil {
		return exit.Usage(hint.Wrap(errors.New("--scan is not supported with a jump host"), "use --known-hosts instead"))
	}
	if !a.Console.Interactive {
		return exit.Usage(hint.Wrap(errors.New("--scan requires a terminal to confirm the fingerprints"),
			"pass --known-hosts with a file of verified host keys in ssh-keyscan format"))
	}
	var offers []draft.OfferedKey
	for i := range d.Machines {
		m := &d.Machines[i]
		offer, err := draft.ScanKey(ctx, m.Name, m.Address, m.Port)
		if err != nil {
			return fmt.Errorf("machine %s (%s): fetch host key: %w", m.Name, m.Address, err)
		}
		m.HostKey = offer.Line()
		offers = append(offers, offer)
	}
	yes, err := draft.ConfirmKeys(a.Console, offers)
	if err != nil {
		return err
	}
	if !yes {
		return errors.New("the host keys were not confirmed; no file was written")
	}
	return nil
}
