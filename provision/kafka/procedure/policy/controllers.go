package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// CheckControllerMode rejects the changes to the controllers that are unsafe or unintended whatever the state of the
// cluster. Package roles checks the rest.
func CheckControllerMode(now kafka.Spec, previous []kafka.Spec) error {
	for _, before := range previous {
		demoted := demotedVoters(now, before)
		switch {
		case now.HasDedicated() != before.HasDedicated():
			if err := checkSwitch(now, before); err != nil {
				return err
			}
		case len(demoted) == 0 || before.Phase() == kafka.InZooKeeper:
		case before.Phase() == kafka.Migrated:
			return procedure.Check(procedure.DualWrite, procedure.VoterChange, "MACHINES", phrase.List(demoted), "VOTERS", strings.Join(keptVoters(now, before), ", "))
		case len(now.Voters)+len(before.Voters) == 0 && hasNewVoter(now, previous):
			return hint.Wrap(fmt.Errorf("a new broker with a lower id would replace %s as a voter; no changes were made", phrase.List(demoted)),
				"give it a higher id, or keep the voters with kafka.voters: [%s]", strings.Join(keptVoters(now, before), ", "))
		}
	}
	return nil
}

// checkSwitch returns an error if the cluster cannot switch between combined mode and dedicated controllers.
func checkSwitch(now, before kafka.Spec) error {
	switch {
	case len(now.ZooKeeper) > 0:
		return errors.New(kafka.NoRollback)
	case len(before.ZooKeeper) > 0:
		return procedure.Check(procedure.Migration, procedure.RoleChange)
	case before.StaticQuorum():
		return kafka.ChangeRoles.CheckLevels(nil)
	}
	return kafka.ChangeRoles.Check(kafka.VersionOrDefault(before.Version))
}

// demotedVoters returns the machines whose brokers stay in the cluster, but are no longer voters.
func demotedVoters(now, before kafka.Spec) []string {
	return slices.DeleteFunc(keptVoters(now, before), func(machine string) bool {
		return slices.ContainsFunc(now.VotingBrokers(), func(b kafka.Broker) bool { return b.Machine == machine })
	})
}

// keptVoters returns the current machines of the brokers that were voters before.
func keptVoters(now, before kafka.Spec) (machines []string) {
	for _, b := range now.Brokers {
		if hasID(before.VotingBrokers(), b.ID) {
			machines = append(machines, b.Machine)
		}
	}
	return machines
}

// hasNewVoter reports whether one of the voters is a broker in none of the previous specs. Reverting the failed
// removal of a voter therefore does not count.
func hasNewVoter(now kafka.Spec, previous []kafka.Spec) bool {
	return slices.ContainsFunc(now.VotingBrokers(), func(b kafka.Broker) bool {
		return !slices.ContainsFunc(previous, func(before kafka.Spec) bool { return hasID(before.Brokers, b.ID) })
	})
}

func hasID(brokers []kafka.Broker, id int32) bool {
	return slices.ContainsFunc(brokers, func(b kafka.Broker) bool { return b.ID == id })
}

// LosesOnlyBroker reports whether the machine of the previous broker b now runs only a dedicated controller. The
// broker then departs although its machine stays. replaced is true if another machine takes over its ID.
func LosesOnlyBroker(now kafka.Spec, b kafka.Broker) (departs, replaced bool) {
	departs = slices.ContainsFunc(now.Controllers, func(c kafka.Controller) bool { return c.Machine == b.Machine }) &&
		!slices.ContainsFunc(now.Brokers, func(other kafka.Broker) bool { return other.Machine == b.Machine })
	return departs, departs && hasID(now.Brokers, b.ID)
}

// DepartingControllers returns the previous controllers that are no longer declared, keyed by machine. It
// rejects reusing their IDs on other machines, because they may still be running. previous is ordered newest first.
func DepartingControllers(now kafka.Spec, previous []kafka.Spec) (map[string]restartgate.DepartingBroker, error) {
	leaving := map[string]restartgate.DepartingBroker{}
	for _, before := range slices.Backward(previous) { // oldest first, so that the latest spec wins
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
				leaving[c.Machine] = restartgate.DepartingBroker{ID: c.ID, Address: before.ControllerAddress(c.Address)}
			}
		}
	}
	return leaving, nil
}
