package provider

import (
	"weir/infra/provider/internal/lifecycle"
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
)

// node is an input that places a server on a machine.
type node interface {
	place() (machine string, c lifecycle.Connection)
}

// targetsOf pairs each node with its desired state. If stateErr is not nil, it is returned instead.
func targetsOf[N node](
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

// connections returns a function that connects to the machine of a node, or to a leaving machine, by name.
func connections[N node](e *Env, nodes []N, leaving map[string]fleet.DepartingMachine) func(string) remote.Connection {
	hosts := map[string]remote.Host{}
	for name, l := range leaving {
		hosts[name] = l.Host
	}
	for _, n := range nodes {
		name, connection := n.place()
		hosts[name] = connection.Host(name)
	}
	return func(name string) remote.Connection { return e.Fleet.Pool.On(hosts[name]) }
}

// specsOf converts each of the arguments to its spec.
func specsOf[S any, A interface{ Spec() S }](args []A) (specs []S) {
	for _, a := range args {
		specs = append(specs, a.Spec())
	}
	return specs
}
