package safety

import (
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/quorum"
)

// Described returns s with the description of the quorum in v, which must have one.
func Described(s quorum.State, v cluster.View) quorum.State {
	convert := func(all []adminapi.QuorumReplica) (replicas []quorum.Replica) {
		for _, r := range all {
			replica := quorum.Replica{ID: r.ID, Address: r.Address, CaughtUp: cluster.CaughtUp(r), Behind: r.Behind}
			if r.Directory != (adminapi.DirectoryID{}) {
				replica.Directory = r.Directory.String()
			}
			replicas = append(replicas, replica)
		}
		return replicas
	}
	s.Leader, s.Voters, s.Observers = v.Quorum.Leader, convert(v.Quorum.Voters), convert(v.Quorum.Observers)
	return s
}
