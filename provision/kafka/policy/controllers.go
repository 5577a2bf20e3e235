package policy

import (
	"errors"
	"fmt"
	"slices"

	"weir/provision/hint"
	"weir/provision/kafka"
	"weir/provision/kafka/rolling"
)

// errControllerModeChanged prevents a change that would point the brokers at controllers that do not hold the
// metadata.
var errControllerModeChanged = hint.Wrap(errors.New("cannot switch an existing cluster between combined mode and dedicated controllers; no changes were made"),
	"revert kafka.controllers; to switch, create a new cluster and mirror the topics to it")

// CheckControllerMode rejects switching between combined mode and dedicated controllers.
func CheckControllerMode(now kafka.Spec, previous []kafka.Spec) error {
	for _, before := range previous {
		if before.HasDedicated() != now.HasDedicated() {
			return errControllerModeChanged
		}
	}
	return nil
}

// DepartingControllers returns the previous controllers that are no longer declared, keyed by machine. It
// rejects reusing their IDs on other machines, because they may still be running. previous is ordered newest first.
func DepartingControllers(now kafka.Spec, previous []kafka.Spec) (map[string]rolling.DepartingBroker, error) {
	leaving := map[string]rolling.DepartingBroker{}
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest spec wins
		if err := checkControllerOverlap(now, before); err != nil {
			return nil, err
		}
		for _, c := range before.Controllers {
			stays := false
			for _, n := range now.Controllers {
				same := n.Machine == c.Machine || n.Address == c.Address
				if n.ID == c.ID && !same {
					return nil, hint.Wrap(fmt.Errorf("node id %d still belongs to the controller being removed from %s; no changes were made", c.ID, c.Machine),
						"give the controller on %s an unused node id", n.Machine)
				}
				stays = stays || same
			}
			if !stays {
				leaving[c.Machine] = rolling.DepartingBroker{ID: c.ID, Address: before.ControllerAddress(c.Address)}
			}
		}
	}
	return leaving, nil
}

// checkControllerOverlap rejects replacing so many controllers in one change that running brokers could no
// longer find the leader. Brokers keep using the old controller addresses until they restart.
func checkControllerOverlap(now, before kafka.Spec) error {
	retained := 0
	for _, c := range before.Controllers {
		if slices.ContainsFunc(now.Controllers, func(n kafka.Controller) bool { return n.Address == c.Address }) {
			retained++
		}
	}
	if need := min(rolling.KnownControllers, len(before.Controllers), len(now.Controllers)); retained < need {
		return hint.Wrap(fmt.Errorf("only %d of the %d current controllers would remain, so running brokers could lose contact with the quorum; no changes were made", retained, len(before.Controllers)),
			"keep at least %d of them in kafka.controllers, run `ops up`, then change the rest", need)
	}
	return nil
}
