package restartgate

import (
	"maps"
	"slices"

	"weir/provision/kafka"
)

// Mode states which nodes are the declared voters of a [Roll], and whether its gates may change the quorum.
type Mode int

const (
	// FixedVoters expects the nodes in Brokers, except for BrokerOnly, to be the voters, if there is a quorum at all.
	// The gates neither change the quorum nor format directories. It applies while the cluster uses ZooKeeper, and to
	// restarts that apply no declaration.
	FixedVoters Mode = iota
	// ManagedVoters is like FixedVoters, but the gates format those nodes and make them the voters. It requires Formats.
	ManagedVoters
	// FixedControllers expects the nodes in Controllers to be the voters, and never changes the quorum.
	FixedControllers
	// managedControllers is the mode of the brokers' gates in [Dedicated], whose other gates manage the voters. Formats
	// describes the controllers, so that these gates can convert the quorum and unregister former controllers.
	managedControllers
	// changingRoles expects no particular voters, and never changes the quorum. See [Roll.DuringRoleChange].
	changingRoles
)

// ModeFor returns the mode of the brokers' gates for a change to a spec. [NewDedicated] sets its own.
func ModeFor(s kafka.Spec) Mode {
	if s.WithDefaults().Phase() == kafka.InKRaft {
		return ManagedVoters
	}
	return FixedVoters
}

// votersAreMembers reports whether the declared voters are among the nodes in Brokers.
func (m Mode) votersAreMembers() bool { return m == FixedVoters || m == ManagedVoters }

// managesQuorum reports whether the change brings the quorum to its declared state.
func (m Mode) managesQuorum() bool { return m == ManagedVoters || m == managedControllers }

// DuringRoleChange returns the gates for a step in which the voters are not the declared ones, and no broker leaves.
func (r Roll) DuringRoleChange() Roll {
	r.Mode, r.Leaving, r.BrokerOnly = changingRoles, nil, slices.Collect(maps.Keys(r.Brokers))
	return r
}

// voters returns the machine names of the declared voters, by ID.
func (r Roll) voters() map[int32]string {
	switch r.Mode {
	case FixedControllers, managedControllers:
		return ByID(r.Controllers)
	case changingRoles:
		return map[int32]string{}
	}
	return r.members()
}
