package simulator

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"weir/ops/internal/simulator/model"
)

// soleVoter is part of the step with which the plan of a recovery announces that it restarts a node.
const soleVoter = "the only voter"

// quorumLosses holds the faults that take the disks of all voters, except for those on the action's machine:
// lose-quorum:m1 leaves only m1. They go beyond weir's promise, so the recovery may lose what no other disk has.
var quorumLosses = map[string]func(*session, int){
	"lose-quorum": func(s *session, m int) { s.destroyVoters(m, machineActions["lose"]) },
	"wipe-quorum": func(s *session, m int) { s.destroyVoters(m, machineActions["wipe"]) },
	// lose-controllers also wipes its machine, so that only brokers have the metadata.
	"lose-controllers": func(s *session, m int) {
		s.destroyVoters(m, machineActions["lose"])
		machineActions["wipe"](s, m)
		s.namedLost = append(s.namedLost, model.Name(m))
	},
	"empty-quorum": func(s *session, m int) { s.destroyVoters(m, machineActions["empty"]) },
}

func (s *session) destroyVoters(survivor int, destroy func(*session, int)) {
	s.namedLost, s.needsRecovery = nil, true
	for _, m := range slices.DeleteFunc(s.world.Voters(), func(m int) bool { return m == survivor }) {
		destroy(s, m)
		s.namedLost = append(s.namedLost, model.Name(m))
	}
}

// recoverQuorum is `ops quorum recover --yes --accept-data-loss`. If no quorum was lost, it names a machine by mistake.
func recoverQuorum(ctx context.Context, r *run) error {
	args, lost := []string{"quorum", "recover", "--yes", "--accept-data-loss"}, r.namedLost
	if len(lost) == 0 {
		lost = []string{model.Name(r.applied.machines()[0])}
	}
	for _, machine := range lost {
		args = append(args, "--lost", machine)
	}
	err := r.ops(ctx, args...)
	r.needsRecovery = r.needsRecovery && err != nil
	return err
}

var (
	recoveryHint = regexp.MustCompile("quorum recover((?: --lost m[0-9]+)+)|add (--lost m[0-9]+)")
	machineName  = regexp.MustCompile("m[0-9]+")
)

// followRecoveryHint reports whether the last message suggests a quorum recovery, and takes the lost machines from it.
func (s *session) followRecoveryHint() bool {
	matches := recoveryHint.FindAllStringSubmatch(s.last.message, -1)
	for _, match := range matches {
		if match[1] != "" {
			s.namedLost = nil
		}
		s.namedLost = slices.Concat(s.namedLost, machineName.FindAllString(match[0], -1))
	}
	suggested := len(matches) > 0 || s.needsRecovery && strings.Contains(s.last.message, "if most controllers have lost their disks")
	if suggested {
		s.log("(the operator recovers from the loss of %v)", s.namedLost)
	}
	return suggested
}
