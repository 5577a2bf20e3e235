package verify

import (
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka/cluster"
)

// evalControllers checks that there is an active controller and that exactly the declared controllers
// vote and follow it. It finds nothing in ZooKeeper mode, or if no broker responded.
func (c *checker) evalControllers(k status.Kafka) []report.Finding {
	if !c.IsKRaft() || k.Err() != nil {
		return nil
	}
	declared := map[int32]string{}
	voters, service := c.cluster.Kafka.Voters(), "kafka"
	if c.cluster.Kafka.Controllers != nil {
		service = "controller"
	}
	machines := slices.Sorted(maps.Keys(voters))
	for machine, id := range voters {
		declared[id] = machine
	}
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
	var all []report.Finding
	view := cluster.View{Quorum: q.Quorum}
	for _, found := range view.CheckQuorum(declared) {
		f := report.Finding{Machine: strings.Join(machines, ", "), Found: found.Subject + ": " + found.Found, Expected: found.Expected, Next: "`ops up`"}
		_, machine, _ := strings.Cut(found.Subject, " on ")
		if id, ok := voters[machine]; ok && view.Votes(id) { // it lags, and may be running but cut off
			f.Next = "`ops doctor`"
		}
		if c.cluster.Kafka.Controllers == nil { // in combined mode, a controller goes down with its broker
			f.To = machine
		}
		all = append(all, f)
	}
	return all
}
