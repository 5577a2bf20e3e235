package catchup

import (
	"slices"

	"weir/provision/fleet/progress"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// minMetadataLag is the number of records from which a node is catching up. An idle leader writes two records per
// second, so a node that is merely restarting stays below it.
const minMetadataLag = 1000

// metadata measures the nodes whose metadata log is far behind the quorum leader's log.
func (n Nodes) metadata(v cluster.View) (all []progress.Work) {
	if v.Quorum == nil {
		return nil
	}
	replicas := slices.Concat(v.Quorum.Voters, v.Quorum.Observers)
	leader := slices.IndexFunc(replicas, func(r adminapi.QuorumReplica) bool { return r.ID == v.Quorum.Leader })
	if leader < 0 {
		return nil
	}
	for i, r := range replicas {
		// After a disk was replaced, the node's old directory is still a voter, and the new one is an observer.
		replaced := slices.ContainsFunc(replicas[i+1:], func(other adminapi.QuorumReplica) bool { return other.ID == r.ID })
		if _, declared := n.Machines[r.ID]; !declared || replaced || r.End < 0 || replicas[leader].End-r.End < minMetadataLag {
			continue
		}
		all = append(all, progress.Work{
			Name: "metadata catch-up of " + n.name("node", r.ID), Unit: "record",
			Items: map[string]progress.Item{"log": {Done: r.End, Total: replicas[leader].End}},
			Hint:  "check the node's log with " + n.logsCommand(r.ID) + ", and its connection to the quorum leader with `ops doctor`",
		})
	}
	return all
}
