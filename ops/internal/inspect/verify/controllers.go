package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/restartgate"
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
		f.NamesMachine = machine == f.Machine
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

// checkControllerData reports the voters that run without their data, with the observation and the rule of the restart gates.
func (c *checker) checkControllerData(ctx context.Context, k status.Kafka, states []status.Machine) (all []report.Finding) {
	view := cluster.View{Quorum: k.Quorum().Quorum}
	if view.Quorum == nil {
		return nil
	}
	byMachine, disks := c.ControllerDisks(), map[int32]storage.Disk{}
	if len(byMachine) == 0 {
		byMachine = c.BrokerDisks()
	}
	voters := c.cluster.Kafka.Voters()
	for _, m := range states {
		if id, votes := voters[m.Name]; votes && m.Err == nil && len(m.WrongMounts) == 0 { // other findings cover the rest
			disks[id] = byMachine[m.Name]
		}
	}
	s, failed := restartgate.ObserveVoters(ctx, view, nil, disks)
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		all = append(all, report.Unchecked(name, "the controller's data", failed[name]))
	}
	if step := s.Damage(); step.Reason != "" {
		all = append(all, report.Finding{
			Machine: s.MachineOf(step.ID), Found: step.Reason, Expected: "a controller that survives an election and a restart",
			Next: step.Remedy.String(), Cause: true, Persistent: true, NamesMachine: true,
		})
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
