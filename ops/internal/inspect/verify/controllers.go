package verify

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/remedy"
)

// evalControllers checks that there is an active controller and that exactly the declared controllers
// vote and follow it. It finds nothing in ZooKeeper mode, or if no broker responded.
func (c *checker) evalControllers(k status.Kafka) []report.Finding {
	if !c.IsKRaft() || k.Err() != nil {
		return nil
	}
	voters, service := c.cluster.Kafka.Voters(), "kafka"
	if c.cluster.Kafka.Controllers != nil {
		service = "controller"
	}
	machines := slices.Sorted(maps.Keys(voters))
	q := k.Quorum()
	if q.Quorum == nil {
		f := report.Finding{
			Machine: strings.Join(machines, ", "), Found: q.Problem() + " (" + q.Details() + ")",
			Expected: "an active controller with a majority of the voters", Next: "`ops logs --service " + service + "`",
		}
		if !q.Leaderless {
			f.Machine, f.Next = strings.Join(q.Unresponsive, ", "), "`ops doctor`"
			if report.IsTimeout(q.Err) {
				f.Late = report.AllBrokers
			}
		}
		return []report.Finding{f}
	}
	return c.evalVoters(q.Quorum)
}

// evalVoters checks that exactly the declared controllers vote and follow the leader.
func (c *checker) evalVoters(quorum *adminapi.Quorum) (all []report.Finding) {
	voters, declared := c.cluster.Kafka.Voters(), map[int32]string{}
	machines := slices.Sorted(maps.Keys(voters))
	for machine, id := range voters {
		declared[id] = machine
	}
	expected := maps.Clone(cluster.ExpectedVoters(*quorum, declared))
	for _, v := range quorum.Voters {
		if added, found := addedNode(c.unfinished, "controller", v.ID); found && expected[v.ID] == "" {
			all, declared[v.ID] = append(all, added), added.Machine
		}
	}
	view := cluster.View{Quorum: quorum}
	for _, found := range view.CheckQuorum(declared) {
		f := report.Finding{Machine: strings.Join(machines, ", "), Found: found.Subject + ": " + found.Found, Expected: found.Expected, Next: "`ops up`"}
		_, machine, _ := strings.Cut(found.Subject, " on ")
		if id, ok := voters[machine]; ok && view.Votes(id) { // it lags, and may be running but cut off
			f.Next = report.Doctor
		} else if ok {
			f.Next = report.Repair
		}
		if c.cluster.Kafka.Controllers == nil { // in combined mode, a controller goes down with its broker
			f.To = machine
		}
		all = append(all, f)
	}
	return all
}

// evalControllerData reports the separate controllers that run without their data. They follow the leader until the next election.
func evalControllerData(c inventory.Cluster, states []status.Machine) (all []report.Finding) {
	for _, s := range states {
		if u, _ := s.Service(inventory.ControllerService); s.ControllerUnformatted && u.Running() && !u.Restarting() && len(s.WrongMounts) == 0 {
			all = append(all, report.Finding{
				Machine: s.Name, Found: "the controller is running, but " + c.Kafka.Controllers.DataDir + " has no meta.properties",
				Expected: "a controller that can restart", Next: remedy.For(remedy.RebuildController, s.Name).String(), Cause: true,
			})
		}
	}
	return all
}

// addedNode returns the finding for a broker or controller that an unfinished update has added.
func addedNode(unfinished procedure.Observation, role string, id int32) (report.Finding, bool) {
	machine, by, found := unfinished.Node(id)
	return report.Finding{
		Machine: machine, Found: fmt.Sprintf("%s %d has joined, but %s", role, id, by), Expected: "no unfinished change", Next: by.Next,
	}, found
}
