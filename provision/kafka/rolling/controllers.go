package rolling

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/provision/address"
	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/storage"
	"weir/provision/rollout"
)

// Controllers has the gates for restarting dedicated controllers one at a time: Brokers and Leaving of
// the Roll are controllers here.
type Controllers struct {
	Roll
	restarts Restarts
}

// Restarts has the time of the first question after the restart of each machine's controller. The
// leader still counts fetches from before the restart: only later ones matter.
type Restarts map[string]time.Time

// HeardWithin returns the greatest age of a fetch by the machine's controller that counts.
func (r Restarts) MaxFetchAge(machine string) time.Duration {
	now := time.Now()
	if _, seen := r[machine]; !seen {
		r[machine] = now
	}
	return min(maxRejoinLag, now.Sub(r[machine]))
}

// NewControllers returns the gates of these controllers.
func NewControllers(r Roll) Controllers { return Controllers{r, Restarts{}} }

// Guard lists what is asked of the controllers when some of them change, and what is done.
func (c Controllers) Guard() fleet.Guard {
	return fleet.Guard{
		Order: c.Order, Mend: c.RepairQuorum, Before: c.CanStop, Release: c.Release, Admit: c.Admit, Prepare: c.Prepare, Healthy: c.Healthy,
		Conditions: rollout.Conditions{
			Before:  "a majority of the controllers follows without it",
			After:   "it votes, and follows the controllers' leader",
			Healthy: "the declared controllers and no other vote, and follow their leader",
		},
	}
}

// Order has the controllers' leader last, as fewer elections follow, and those that do not
// follow first.
func (c Controllers) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := c.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	return c.arrange(v, pending), nil
}

func (c Controllers) arrange(v cluster.View, pending []string) []rollout.Turn {
	return rollout.Arrange(slices.Sorted(slices.Values(pending)), func(machine string) (rollout.Place, string) {
		switch id, _ := c.ID(machine); {
		case id == v.Controller:
			return rollout.Last, "its controller leads"
		case !c.Declares(machine):
			return rollout.First, "its controller leaves"
		case !v.Follows(id):
			return rollout.First, "its controller does not follow"
		}
		return rollout.Between, ""
	})
}

// Mend takes the votes of lost controllers that leave.
func (c Controllers) RepairQuorum(ctx context.Context) error {
	v, err := c.Admin.View(ctx)
	if err != nil {
		return err
	}
	return c.RemoveLost(ctx, v)
}

// Before looks whether a majority goes on without the machine's controller.
func (c Controllers) CanStop(ctx context.Context, machine string) error {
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

// Release takes the vote of a controller that leaves.
func (c Controllers) Release(ctx context.Context, machine string) error {
	delete(c.restarts, machine)
	if c.Declares(machine) {
		return nil
	}
	v, err := c.Admin.View(ctx)
	if err != nil {
		return err
	}
	return c.resign(ctx, v, machine)
}

// Admit returns nil once the machine's controller votes and follows. It gives it its vote, where it has none.
func (c Controllers) Admit(ctx context.Context, machine string) error {
	maxAge := c.restarts.MaxFetchAge(machine)
	v, err := c.Admin.View(ctx)
	if err != nil || !c.Declares(machine) {
		return err
	}
	return c.EnsureVoter(ctx, v, machine, maxAge)
}

// Healthy holds once the declared controllers vote, and no others do.
func (c Controllers) Healthy(ctx context.Context) error {
	if err := c.SetVoters(ctx); err != nil {
		return err
	}
	return c.CheckVoters(ctx)
}

// has says that the machine has one of the controllers, or had.
func (c Controllers) has(machine string) bool {
	_, has := c.ID(machine)
	return has
}

// OfControllers returns the gates of the dedicated controllers of a spec. brokers are the gates of the
// brokers, by which the machines are reached.
func OfControllers(s kafka.Spec, brokers Roll) Roll {
	if !s.HasDedicated() {
		s = s.At(max(s.Phase(), kafka.Copying))
	}
	r := Roll{Brokers: map[string]int32{}, Disks: map[string]storage.Disk{}, Formatting: brokers.Formatting, Warn: brokers.Warn}
	r.Formats, r.ClusterID = map[string]storage.Format{}, nil
	var reached []string
	all, port := s.DedicatedControllers()
	for _, c := range all {
		at := address.WithPort(c.Address, port)
		reached, r.Brokers[c.Machine] = append(reached, at), c.ID
		if s.Release.Digest != "" { // else the release is not known, and nothing is to be changed
			f := storage.NewFormat(s, s.ControllerProperties(c).String())
			f.Voter, f.TempDir, f.StaticQuorum = fmt.Sprintf("%d@%s", c.ID, at), s.ControllerLayout().TempDir, s.StaticQuorum()
			r.Formats[c.Machine] = f
		}
		r.Disks[c.Machine] = storage.ControllerDisk(s, brokers.Disks[c.Machine].Machine)
	}
	r.Admin = brokers.Admin.OfControllers(reached)
	return r
}
