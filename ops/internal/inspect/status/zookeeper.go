package status

import (
	"context"

	"weir/ops/internal/opsconn"
	"weir/provision/zookeeper"
)

// ZooKeeper is the state of the ensemble as reported by its members.
type ZooKeeper struct {
	// Leader is the machine of the leader. It is empty unless there is exactly one leader.
	Leader  string   `json:"leader"`
	Members []Member `json:"members"`
}

// Member is the status of one declared ZooKeeper member.
type Member struct {
	Machine string `json:"machine"`
	// ID is the declared myid. RunningID is the ID that the member reports, or 0 if it reports none.
	ID        int `json:"id"`
	RunningID int `json:"runningId"`
	// Mode is "leader", "follower", "observer" or "standalone". It is empty if the member is not serving
	// requests, in which case Error gives the reason.
	Mode        string `json:"mode"`
	Version     string `json:"version,omitempty"`
	Connections int    `json:"connections"`
	Error       string `json:"error,omitempty"`

	response zookeeper.ProbeResult
}

// Responses returns the members' raw responses, for evaluation by package zookeeper.
func (z ZooKeeper) Responses() []zookeeper.ProbeResult {
	responses := make([]zookeeper.ProbeResult, len(z.Members))
	for i, m := range z.Members {
		responses[i] = m.response
	}
	return responses
}

// Ensemble queries all declared members concurrently. It returns nil if no ensemble is declared.
func Ensemble(ctx context.Context, s *opsconn.Session) *ZooKeeper {
	if s.Cluster.ZooKeeper == nil {
		return nil
	}
	z := EnsembleOf(s.Ensemble().ProbeAll(ctx))
	return &z
}

// EnsembleOf builds the ensemble's status from its members' responses.
func EnsembleOf(responses []zookeeper.ProbeResult) ZooKeeper {
	z := ZooKeeper{Members: []Member{}}
	leaders := 0
	for _, a := range responses {
		m := Member{Machine: a.Member.Machine, ID: a.Member.ID, response: a}
		if a.Err != nil {
			m.Error = a.Err.Error()
		} else {
			m.RunningID, m.Mode, m.Version, m.Connections = a.Status.ID, a.Status.Mode, a.Status.Version, a.Status.Connections
		}
		if m.Mode == zookeeper.Leader {
			leaders++
			z.Leader = m.Machine
		}
		z.Members = append(z.Members, m)
	}
	if leaders != 1 {
		z.Leader = ""
	}
	return z
}
