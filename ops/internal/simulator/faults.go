package simulator

import (
	"slices"
	"strings"

	"weir/ops/internal/simulator/model"
)

// connected is the invariant for a broker whose controlled shutdown cannot reach the controller.
const connected model.Invariant = "weir names the unreachable peers before it stops a broker that is cut off"

// isFault reports whether an action begins a [model.Fault].
func isFault(name string, machine int) bool {
	f := model.Fault(name)
	if machine != 0 {
		return slices.Contains(model.MachineFaults, f)
	}
	return f == model.LoseResponse || f == model.RejectConfigs
}

// inject begins a fault, which lasts until the next command has ended. If after is not 0, it begins after that many of
// the command's mutations.
func (s *session) inject(action string, f model.Fault, machine, after int) error {
	if slices.Contains(s.lost, machine) || f == model.LoseResponse && after == 0 || f == model.StopMember && s.applied.metadata == inKRaft {
		return errInapplicable
	}
	name := ""
	if machine != 0 {
		name = model.Name(machine)
	}
	s.actions, s.last = append(s.actions, action), outcome{}
	s.log("%s", action)
	s.world.Inject(f, name, after)
	s.logEvents()
	return nil
}

// healAndCheck ends the faults during which a command has run, and checks the invariants. The hints of a command that has
// failed were for the fault, so the operator starts again without them.
func (r *run) healAndCheck() error {
	disrupted, cutOffStops := r.world.Heal()
	if !disrupted {
		return r.check()
	}
	for _, machine := range cutOffStops {
		if !slices.ContainsFunc(r.warnings, func(w string) bool { return strings.Contains(w, machine+" cannot reach ") }) {
			return violation(connected, "the broker on %s was stopped", machine)
		}
	}
	r.world.Wait(pause)
	r.logEvents()
	r.settled = false
	err := r.check()
	if !r.last.succeeded {
		r.last = outcome{}
	}
	return err
}
