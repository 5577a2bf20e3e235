package status

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// Controller is the status of one controller.
type Controller struct {
	ID      int32  `json:"id"`
	Machine string `json:"machine"`
	// State is "leader" or "follower" for a healthy voter. Otherwise it describes the problem.
	State string `json:"state"`
	// Works is true if the controller is a voter and is in contact with the leader.
	Works bool `json:"works"`
	// BehindSeconds is the time since the controller was last caught up with the metadata log. It is omitted if
	// unknown.
	BehindSeconds *float64 `json:"behindSeconds,omitempty"`
}

// controllers describes the dedicated controllers. It returns nil in combined mode.
func controllers(declared *inventory.Controllers, found opsconn.QuorumStatus) []Controller {
	if declared == nil {
		return nil
	}
	var all []Controller
	for machine, id := range declared.Members {
		c := Controller{ID: id, Machine: machine, BehindSeconds: lagSeconds(found.Quorum, id)}
		switch {
		case found.Quorum != nil:
			c.State, c.Works = roleOf(found.Quorum, id)
		case slices.Contains(found.NotLeading, machine):
			c.State = "running, not the leader"
		case slices.Contains(found.Down, machine):
			c.State = "not listening"
		default:
			c.State = "unknown: no response"
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b Controller) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// undeclaredVoters describes the voters that are not the inventory's controllers. During a migration from ZooKeeper,
// the inventory does not determine the voters.
func undeclaredVoters(c inventory.Cluster, quorum *adminapi.Quorum) (all []Controller) {
	if quorum == nil || c.ZooKeeper != nil {
		return nil
	}
	declared := slices.Collect(maps.Values(c.Kafka.Voters()))
	for _, v := range quorum.Voters {
		if slices.Contains(declared, v.ID) {
			continue
		}
		found := Controller{ID: v.ID, BehindSeconds: lagSeconds(quorum, v.ID)}
		found.State, found.Works = roleOf(quorum, v.ID)
		host, _, _ := net.SplitHostPort(v.Address) // a static quorum reports no addresses
		if i := slices.IndexFunc(c.Machines, func(m inventory.Machine) bool { return m.Address == host }); i >= 0 {
			found.Machine = c.Machines[i].Name
		}
		all = append(all, found)
	}
	return all
}

// roleOf returns a controller's role as the leader reports it.
func roleOf(quorum *adminapi.Quorum, id int32) (state string, works bool) {
	isVoter := slices.ContainsFunc(quorum.Voters, func(r adminapi.QuorumReplica) bool { return r.ID == id })
	switch {
	case !isVoter:
		return "not a voter", false
	case id == quorum.Leader:
		return "leader", true
	case !cluster.View{Quorum: quorum}.Follows(id):
		return "not following the leader", false
	}
	return "follower", true
}

// lagSeconds returns a controller's lag as reported by the leader, for both voters and observers.
func lagSeconds(quorum *adminapi.Quorum, id int32) *float64 {
	if quorum == nil {
		return nil
	}
	for _, r := range slices.Concat(quorum.Voters, quorum.Observers) {
		if r.ID == id && r.Behind >= 0 {
			seconds := r.Behind.Seconds()
			return &seconds
		}
	}
	return nil
}

// markStoppedControllers overrides the state of controllers that are down according to their machines, because
// the leader keeps reporting them as healthy for several seconds.
func (s *Status) markStoppedControllers() {
	if s.Kafka == nil {
		return
	}
	for i := range s.Kafka.Controllers {
		c := &s.Kafka.Controllers[i]
		for _, m := range s.Machines {
			if m.Name != c.Machine {
				continue
			}
			if !m.Reachable {
				c.State, c.Works = "unknown: machine is unreachable", false
			}
			if service, _ := m.Service(inventory.ControllerService); service.Known && !service.Running() {
				c.State, c.Works = service.State(), false
			}
		}
	}
}

func controllerBlock(all []Controller, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("CONTROLLER", "MACHINE", "STATE")
	for _, c := range all {
		add := t.Row
		if !c.Works {
			add = t.BadRow
		}
		add(strconv.Itoa(int(c.ID)), orDash(c.Machine), c.State)
	}
	return t
}
