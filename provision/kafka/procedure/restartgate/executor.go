package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

// StepError returns the error for a wait or a refusal, and nil for any other step. A refusal's error is permanent.
func StepError(step quorum.Step) error {
	switch step.Kind {
	case quorum.Wait:
		return step.Remedy.Wrap(errors.New(step.Reason))
	case quorum.Refuse:
		return backoff.Permanent(step.Remedy.Wrap(errors.New(step.Reason)))
	}
	return nil
}

// Execute performs the planner's steps toward a goal, and returns nil once it is reached. No other code adds or removes a voter,
// or clears a vote. It does not wait, so call it from a gate. It does nothing if the cluster has no quorum.
//
// The nodes that are admitted or whose votes are cleared must be among r.Brokers. If one of them fails, the others continue.
func (r Roll) Execute(ctx context.Context, v cluster.View, s quorum.State, g quorum.Goal) error {
	if v.Quorum == nil {
		return nil
	}
	s.Nodes = slices.Clone(s.Nodes)
	failures := r.observeAdmitted(ctx, s.Nodes, g)
	end := func(err error) error {
		if g.Optional { // CanStop deals with the controllers that cannot be added yet
			return nil
		}
		return cmp.Or(failures, err)
	}
	var performed []quorum.Step
	for {
		step := safety.Described(s, v).Next(g)
		if step.Kind <= quorum.Refuse {
			return end(StepError(step))
		}
		if slices.ContainsFunc(performed, func(done quorum.Step) bool { return done.Kind == step.Kind && done.ID == step.ID }) {
			return fmt.Errorf("the quorum leader does not report the change to node %d yet", step.ID)
		}
		if err := r.checkRemoval(ctx, v, step); err != nil {
			return end(err)
		}
		i := slices.IndexFunc(s.Nodes, func(n quorum.Node) bool { return n.ID == step.ID })
		switch err := r.perform(ctx, v, step); {
		case err != nil && slices.Contains(g.Admit, step.ID):
			s.Nodes[i].Failed, failures = true, errors.Join(failures, err)
		case err != nil:
			return err
		case step.Kind == quorum.ClearVote:
			s.Nodes[i].OwnVote = false
		default:
			q, err := r.Admin.Access().DescribeQuorum(ctx, v.AnyBroker(step.ID))
			if err != nil {
				return end(fmt.Errorf("describing the controller quorum after a change to node %d: %w", step.ID, err))
			}
			v.Quorum, performed = &q, append(performed, step)
		}
	}
}

// observeAdmitted fills in the facts about the nodes that a goal admits.
func (r Roll) observeAdmitted(ctx context.Context, nodes []quorum.Node, g quorum.Goal) error {
	if len(g.Admit) > 0 {
		r.TrackCatchUp(ctx)
	}
	var admitted []*quorum.Node
	for i, n := range nodes {
		if slices.Contains(g.Admit, n.ID) {
			admitted = append(admitted, &nodes[i])
		}
	}
	return parallel.Each(admitted, func(n *quorum.Node) error { return observeNode(ctx, r.Disks[n.Machine], n) })
}

func (r Roll) perform(ctx context.Context, v cluster.View, step quorum.Step) (err error) {
	name, event := r.Machines()[step.ID], machine.Step{Phase: machine.Switch, Action: machine.Remove, Kind: "voter", Target: fmt.Sprint(step.ID)}
	directory, _ := adminapi.ParseDirectoryID(step.Directory) // it is zero in a static quorum
	replica := adminapi.QuorumReplica{ID: step.ID, Directory: directory}
	switch step.Kind {
	case quorum.ClearVote:
		return r.Disks[name].ClearOwnVote(ctx, step.ID)
	case quorum.RemoveVoter:
		err = r.Admin.RemoveVoter(ctx, v, replica)
	case quorum.AddVoter:
		host, port, invalid := r.Formats[name].Endpoint()
		if invalid != nil {
			return backoff.Permanent(invalid)
		}
		event.Action, err = machine.Create, r.Admin.AddVoter(ctx, v, replica, r.Formats[name].Listener, host, port)
	}
	if err == nil && r.OnVoterChanged != nil {
		r.OnVoterChanged(event)
	}
	return err
}
