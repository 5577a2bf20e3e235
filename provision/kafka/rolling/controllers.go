package rolling

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/address"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/quorum"
	"weir/provision/kafka/storage"
	"weir/provision/rollout"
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

// Repair is like [Roll.Repair], but elects no partition leaders.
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
	warn, block := c.CanStopController(v, id)
	if len(warn) > 0 && len(block) == 0 && c.Warn != nil {
		c.Warn(machine, warn)
	}
	return block.Err()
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

// CheckRejoined returns nil, because the brokers' check does not apply. Admit waits for the controller.
func (c Controllers) CheckRejoined(context.Context, string) error { return nil }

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
func (c Controllers) Healthy(ctx context.Context) error {
	if err := c.SetVoters(ctx); err != nil {
		return err
	}
	return c.CheckVoters(ctx)
}

// has reports whether the machine has a declared or departing controller.
func (c Controllers) has(machine string) bool {
	_, has := c.ID(machine)
	return has
}

// ControllerGates returns the health gates for a spec's dedicated controllers. It reuses the machine connections
// in brokers.
func ControllerGates(s kafka.Spec, brokers Roll) Roll {
	if !s.HasDedicated() {
		s = s.At(max(s.Phase(), kafka.Copying))
	}
	r := Roll{Mode: ManagedVoters, Brokers: map[string]int32{}, Disks: map[string]storage.Disk{}, Peers: brokers.Peers, Formatting: brokers.Formatting, Warn: brokers.Warn, OnVoterChanged: brokers.OnVoterChanged}
	r.Formats, r.ClusterID = map[string]storage.Format{}, nil
	var reached []string
	all, port := s.DedicatedControllers()
	for _, c := range all {
		at := address.WithPort(c.Address, port)
		reached, r.Brokers[c.Machine] = append(reached, at), c.ID
		if s.Release.Digest != "" { // an unknown release means that this run changes nothing
			f := storage.NewFormat(s, s.ControllerProperties(c).String())
			f.Voter, f.TempDir, f.StaticQuorum = fmt.Sprintf("%d@%s", c.ID, at), s.ControllerLayout().TempDir, s.StaticQuorum()
			r.Formats[c.Machine] = f
		}
		r.Disks[c.Machine] = storage.ControllerDisk(s, brokers.Disks[c.Machine].Machine)
	}
	r.Admin = brokers.Admin.ForControllers(reached)
	return r
}
