package restartgate

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/remote/address"
)

// Controllers holds the health gates for a rolling restart of dedicated controllers. The Brokers and Leaving
// fields of the embedded Roll refer to controllers here.
type Controllers struct {
	Roll
	restarts Restarts
}

// Restarts records when each machine's controller was first checked after its restart. The leader still reports
// fetches from before the restart, but only later ones count.
type Restarts map[string]time.Time

// MaxFetchAge returns how old the last fetch by the machine's controller may be and still show that it has
// rejoined.
func (r Restarts) MaxFetchAge(machine string) time.Duration {
	now := time.Now()
	if _, seen := r[machine]; !seen {
		r[machine] = now
	}
	return min(maxRejoinLag, now.Sub(r[machine]))
}

// NewControllers returns the health gates for the controllers in r.
func NewControllers(r Roll) Controllers {
	r.Peers.Endpoints = r.Peers.Endpoints.Controllers()
	return Controllers{r, Restarts{}}
}

// Conditions describes the gates for display in a plan.
func (c Controllers) Conditions() rollout.Conditions {
	return rollout.Conditions{
		Before:  "the other caught-up voters form a majority",
		After:   "the controller is a voter and has caught up with the quorum leader",
		Healthy: "the voters match the declared controllers and have caught up with the quorum leader",
	}
}

// Order restarts lagging controllers first and the quorum leader last, which minimizes elections.
func (c Controllers) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := c.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	return c.arrange(v, pending), nil
}

func (c Controllers) arrange(v cluster.View, pending []string) []rollout.Turn {
	return rollout.Arrange(slices.Sorted(slices.Values(pending)), func(machine string) (rollout.Priority, string) {
		switch id, _ := c.ID(machine); {
		case id == v.Controller:
			return rollout.Last, "its controller is the quorum leader"
		case !c.Declares(machine):
			return rollout.First, "its controller is being removed"
		case !v.Follows(id):
			return rollout.First, "its controller is not caught up"
		}
		return rollout.Between, ""
	})
}

// Repair calls [Roll.RepairQuorum] with a new view.
func (c Controllers) Repair(ctx context.Context) error {
	v, err := c.Admin.View(ctx)
	if err != nil {
		return err
	}
	return c.RepairQuorum(ctx, v)
}

// CanStop returns an error unless the quorum keeps a majority without the machine's controller.
func (c Controllers) CanStop(ctx context.Context, machine string) error {
	c.TrackCatchUp(ctx)
	if err := c.checkPeers(ctx, machine); err != nil {
		return err
	}
	v, err := c.Admin.View(ctx)
	if err != nil {
		return err
	}
	id, _ := c.ID(machine)
	return c.CanStopController(ctx, v, machine, id)
}

// Release removes a departing controller from the quorum.
func (c Controllers) Release(ctx context.Context, machine string) error {
	delete(c.restarts, machine)
	if c.Declares(machine) {
		return nil
	}
	v, err := c.Admin.View(ctx)
	if err != nil {
		return err
	}
	return c.Reach(ctx, v, quorum.Goal{Depart: []int32{c.Leaving[machine].ID}})
}

// CheckRejoined returns nil once the machine's controller is a caught-up voter.
func (c Controllers) CheckRejoined(ctx context.Context, machine string) error {
	c.Mode = FixedVoters
	return c.Admit(ctx, machine)
}

// Admit returns nil once the machine's controller is a caught-up voter. It adds the controller to the quorum if
// necessary.
func (c Controllers) Admit(ctx context.Context, machine string) error {
	maxAge := c.restarts.MaxFetchAge(machine)
	v, err := c.Admin.View(ctx)
	if err != nil || !c.Declares(machine) {
		return err
	}
	return c.EnsureVoter(ctx, v, machine, maxAge)
}

// Healthy returns nil once the voters are exactly the declared controllers.
func (c Controllers) Healthy(ctx context.Context) error { return c.CheckVoters(ctx) }

// ForControllers returns the gates for the dedicated controllers of r's cluster, which listen at the given addresses. ids and
// disks are keyed by machine.
func (r Roll) ForControllers(addresses []string, ids map[string]int32, disks map[string]storage.Disk) Roll {
	return Roll{Admin: r.Admin.ForControllers(addresses), Brokers: ids, Disks: disks, Inspection: r.Inspection, OtherNodes: r.NodeDisks(), Peers: r.Peers, Warn: r.Warn, OnVoterChanged: r.OnVoterChanged}
}

// ControllerGates returns the health gates for a spec's dedicated controllers. It reuses the machine connections
// in brokers.
func ControllerGates(s kafka.Spec, brokers Roll) Roll {
	if !s.HasDedicated() {
		s = s.At(max(s.Phase(), kafka.Copying))
	}
	ids, disks, formats := map[string]int32{}, map[string]storage.Disk{}, map[string]storage.Format{}
	var reached []string
	all, port := s.DedicatedControllers()
	for _, c := range all {
		at := address.WithPort(c.Address, port)
		reached, ids[c.Machine] = append(reached, at), c.ID
		if s.Release.Digest != "" { // an unknown release means that this run changes nothing
			f := storage.NewFormat(s, s.ControllerProperties(c).String())
			f.Voter, f.TempDir, f.StaticQuorum = fmt.Sprintf("%d@%s", c.ID, at), s.ControllerLayout().TempDir, s.StaticQuorum()
			formats[c.Machine] = f
		}
		disks[c.Machine] = storage.ControllerDisk(s, brokers.Disks[c.Machine].Machine)
	}
	r := brokers.ForControllers(reached, ids, disks)
	r.Mode, r.Formatting = ManagedVoters, brokers.Formatting
	r.Formats, r.ClusterID = formats, nil
	return r
}
