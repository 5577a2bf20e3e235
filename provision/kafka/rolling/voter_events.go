package rolling

import (
	"context"
	"fmt"

	"weir/provision/broker"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
)

// RemoveReplica removes a voter from the quorum, without any check, and reports that.
func (r Roll) RemoveReplica(ctx context.Context, v cluster.View, voter broker.QuorumReplica) error {
	if err := r.Admin.RemoveVoter(ctx, v, voter); err != nil {
		return err
	}
	r.reportVoter(voter.ID, false)
	return nil
}

func (r Roll) reportVoter(id int32, added bool) {
	step := machine.Step{Phase: machine.Switch, Action: machine.Remove, Kind: "voter", Target: fmt.Sprint(id)}
	if added {
		step.Action = machine.Create
	}
	if r.OnVoterChanged != nil {
		r.OnVoterChanged(step)
	}
}
