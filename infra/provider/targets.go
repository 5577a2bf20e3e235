package provider

import (
	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet"
	"weir/provision/machine"
)

// targetsOf pairs each node with its desired state. If stateErr is not nil, it is returned instead.
func targetsOf[N interface {
	place() (string, lifecycle.Connection)
}](
	nodes []N, states map[string]machine.State, stateErr error,
) (lifecycle.Targets, error) {
	if stateErr != nil {
		return nil, stateErr
	}
	ts := lifecycle.Targets{}
	for _, n := range nodes {
		name, connection := n.place()
		ts[name] = fleet.Target{Host: connection.Host(name), State: states[name]}
	}
	return ts, nil
}

// singleTarget is like targetsOf for a component that runs on one machine.
func singleTarget(c lifecycle.Connection, state machine.State, stateErr error) (lifecycle.Targets, error) {
	if stateErr != nil {
		return nil, stateErr
	}
	return lifecycle.Targets{state.Machine: {Host: c.Host(state.Machine), State: state}}, nil
}
