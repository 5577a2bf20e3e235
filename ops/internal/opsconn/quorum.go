package opsconn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// controllerPoll is how long brokers get to name the leader before the controllers are queried
// directly, and the interval between queries to a controller that may be about to win an election.
const controllerPoll = 300 * time.Millisecond

// QuorumStatus is the result of a search for the active controller. If Quorum is nil and Leaderless
// is false, the leader is unknown: it may be among the controllers that did not respond.
type QuorumStatus struct {
	// Quorum is the leader's description of the quorum, or nil if no leader was found.
	Quorum *adminapi.Quorum
	// Leaderless is true if the responses rule out a leader.
	Leaderless bool
	// NotLeading, Down and Unresponsive are the controllers' machines, sorted, if no leader was
	// found: those that denied being the leader, those whose process is not listening, and the rest.
	NotLeading, Down, Unresponsive []string
	// Err holds the errors of the unresponsive controllers.
	Err error
	// FollowsUndeclared is true if a controller follows a node that is not a declared voter, as during a role change.
	FollowsUndeclared bool
}

// Leader returns the active controller's id, or -1 if none was found.
func (q QuorumStatus) Leader() int32 {
	if q.Quorum == nil {
		return -1
	}
	return q.Quorum.Leader
}

// Current reports whether a node is replicating the leader's metadata log. A node that is cut off
// from the leader keeps serving its stale metadata to clients.
func (q QuorumStatus) Current(id int32) bool {
	return q.Quorum != nil && slices.ContainsFunc(slices.Concat(q.Quorum.Voters, q.Quorum.Observers), func(r adminapi.QuorumReplica) bool {
		return r.ID == id && cluster.CaughtUp(r)
	})
}

// Problem states in one line that there is no leader or that it is unknown. It is empty if a leader
// was found.
func (q QuorumStatus) Problem() string {
	switch {
	case q.Quorum != nil:
		return ""
	case q.Leaderless:
		return cluster.NoLeader
	case q.FollowsUndeclared:
		return "the active controller is unknown: it may be a voter that an unfinished change has added"
	}
	return "the active controller is unknown: it may be on a machine that did not respond"
}

// Details lists the result of querying each controller.
func (q QuorumStatus) Details() string {
	var parts []string
	add := func(machines []string, format string, args ...any) {
		if len(machines) > 0 {
			parts = append(parts, strings.Join(machines, ", ")+": "+fmt.Sprintf(format, args...))
		}
	}
	add(q.NotLeading, "running, not the leader")
	add(q.Down, "not listening")
	add(q.Unresponsive, "no response (%s)", remote.Reason(q.Err))
	return strings.Join(parts, "; ")
}

// quorumResponse is one node's response to DescribeQuorum.
type quorumResponse struct {
	machine string
	// direct is true for the controller listener, and false for a broker, which forwards the request.
	direct bool
	quorum adminapi.Quorum
	err    error
}

// Quorum finds the active controller of a KRaft cluster, within seven seconds.
//
// It queries all brokers, and if they are slow, all controllers too. Brokers are not enough: when the
// active controller is cut off, they keep forwarding to it until their request times out, long after
// the election. Controllers are not enough either, because a firewall may hide their listener.
func (s *Session) Quorum(ctx context.Context) QuorumStatus {
	if !s.IsKRaft() || s.IsClient() {
		return QuorumStatus{}
	}
	ctx, cancel := timeout.Limit(ctx, queryTimeout+time.Second) // the search may use all of its own time
	defer cancel()
	found := s.searchLeader(ctx)
	if found.Leaderless && s.followUndeclared(ctx, found.NotLeading) {
		found.Leaderless, found.FollowsUndeclared = false, true
	}
	return found
}

// followUndeclared reports whether a controller on one of the machines names a leader that is not a declared voter.
func (s *Session) followUndeclared(ctx context.Context, machines []string) bool {
	_, port := s.Voters()
	declared := slices.Collect(maps.Values(s.Cluster.Kafka.Voters()))
	return slices.Contains(parallel.Map(machines, func(machine string) bool {
		m, _ := s.Cluster.Machine(machine) // Open has checked the name
		id, err := s.Access().KnownLeader(ctx, address.WithPort(m.Address, port))
		return err == nil && id >= 0 && !slices.Contains(declared, id)
	}), true)
}

// searchLeader queries the brokers and the declared controllers.
func (s *Session) searchLeader(ctx context.Context) QuorumStatus {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	responses := make(chan quorumResponse)
	query := func(machine string, port int, direct bool) {
		for {
			r := quorumResponse{machine: machine, direct: direct}
			m, _ := s.Cluster.Machine(machine) // Open has checked the name
			r.quorum, r.err = s.Access().DescribeQuorum(ctx, address.WithPort(m.Address, port))
			select {
			case responses <- r:
			case <-ctx.Done():
				return
			}
			if !direct || !notLeader(r.err) || timeout.Pause(ctx, controllerPoll) != nil {
				return
			}
		}
	}
	k := s.Cluster.Kafka
	voters, port := s.Voters()
	search := quorumSearch{voters: voters, combined: k.Controllers == nil, brokers: map[string]error{}, controllers: map[string]error{}}
	for machine := range k.Brokers {
		go query(machine, k.Port, false)
	}
	fallback := time.After(controllerPoll)
	for len(search.brokers) < len(k.Brokers) || len(search.controllers) < len(voters) {
		select {
		case r := <-responses:
			if search.add(r) {
				return search.status(nil)
			}
		case <-fallback:
			for _, machine := range voters {
				go query(machine, port, true)
			}
		case <-ctx.Done():
			return search.status(context.Cause(ctx))
		}
	}
	return search.status(nil)
}

// ExpectsLeader reports whether the cluster must have an active KRaft controller. During a migration
// from ZooKeeper it may have none.
func (s *Session) ExpectsLeader() bool { return s.IsKRaft() && s.Cluster.ZooKeeper == nil }

// Voters returns the machines of the declared controllers, sorted, and their listener's port.
func (s *Session) Voters() (machines []string, port int) {
	k := s.Cluster.Kafka
	if k.Controllers != nil {
		return slices.Sorted(maps.Keys(k.Controllers.Members)), k.Controllers.Port
	}
	port = kafka.DefaultControllerPort
	for _, l := range k.Listeners {
		if l.Name == kafka.ControllerListener {
			port = l.Port
		}
	}
	if k.Closed() {
		port = kafka.DefaultControllersPort
	}
	return slices.Sorted(maps.Keys(k.Voters())), port
}

// notLeader reports whether a controller responded that it is not the leader (NOT_LEADER_OR_FOLLOWER).
func notLeader(err error) bool {
	return errors.Is(err, sarama.ErrNotLeaderForPartition) || errors.Is(err, sarama.ErrLeaderNotAvailable)
}

// quorumSearch accumulates the responses of brokers and controllers.
type quorumSearch struct {
	voters   []string
	combined bool
	// brokers and controllers hold the latest error of each machine that has a result.
	brokers, controllers map[string]error
	// newest is the description with the highest epoch.
	newest *adminapi.Quorum
}

// add records a response and reports whether the search is over. A leader that no majority follows
// does not end it, because it may have been cut off and replaced without having resigned yet.
func (q *quorumSearch) add(r quorumResponse) (done bool) {
	if r.direct {
		q.controllers[r.machine] = r.err
	} else {
		q.brokers[r.machine] = r.err
	}
	if r.err != nil {
		return false
	}
	if q.newest == nil || r.quorum.Epoch >= q.newest.Epoch {
		q.newest = &r.quorum
	}
	following := 0
	for _, voter := range q.newest.Voters {
		if cluster.CaughtUp(voter) {
			following++
		}
	}
	return following > len(q.newest.Voters)/2
}

// status evaluates the responses. expired is the error of the controllers that have no result.
func (q *quorumSearch) status(expired error) QuorumStatus {
	found := QuorumStatus{Quorum: q.newest}
	if q.newest != nil {
		return found
	}
	for _, machine := range q.voters {
		err, responded := q.controllers[machine]
		if !responded {
			err = expired
		}
		switch {
		case notLeader(err):
			found.NotLeading = append(found.NotLeading, machine)
		// In combined mode, a broker that accepts connections proves that the process is running.
		case remote.NotListening(err) && (!q.combined || remote.NotListening(q.brokers[machine])):
			found.Down = append(found.Down, machine)
		default:
			found.Unresponsive = append(found.Unresponsive, machine)
			found.Err = errors.Join(found.Err, err)
		}
	}
	majorityDown := len(q.voters)-len(found.Down) <= len(q.voters)/2
	found.Leaderless = len(found.Unresponsive) == 0 || majorityDown
	return found
}
