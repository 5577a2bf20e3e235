package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure/quorum/quorumtest"
)

// leader returns the active controller, or nil.
func (s *state) leader() *node {
	for _, m := range s.machines {
		for _, name := range nodeUnits {
			if u := m.units[name]; u != nil && u.node != nil && !u.frozen && u.node.incarnation == s.cluster.leader {
				return u.node
			}
		}
	}
	return nil
}

// inContact reports whether a node's requests reach the active controller.
func (s *state) inContact(n *node) bool { return n.following == s.cluster.epoch && s.leader() != nil }

// votes reports whether a node is a voter, and knows that from its own log.
func (s *state) votes(n *node) bool {
	d := n.disk()
	return s.cluster.voter(n.key()) != nil && (d.metadataEnd > 0 || len(d.initialVoters) > 0)
}

// reachesVoter reports whether a node's Raft client can connect to another node, at the endpoint that the voter set
// lists for the client's first controller listener.
func (s *state) reachesVoter(from, to *node) bool {
	if from == to {
		return true
	}
	v := s.cluster.voter(to.key())
	if v == nil {
		return false
	}
	at, listed := named(v.endpoints, from.controllerNames[0])
	return listed && s.connect(from, from.raftStores, at.name, at.address()) == to
}

// findsLeader reports whether a node can learn who leads. A node that is not a voter asks only the bootstrap controllers
// that it started with (KafkaRaftClient.pollFollowerAsObserver). One that is a voter according to its own log asks only
// the voters in that log, whose responses name the leader and its endpoints (KafkaRaftClient.handleVoteResponse).
func (s *state) findsLeader(n, leader *node) bool {
	if own := s.metadataOf(n.disk()); n.controller && own.voter(n.key()) != nil && s.cluster.voter(n.key()) == nil && own.voter(leader.key()) == nil {
		return slices.ContainsFunc(s.nodes(), func(other *node) bool {
			return other != n && own.voter(other.key()) != nil && other.following == s.cluster.epoch && s.reachesVoter(n, other)
		})
	}
	return n.following == s.cluster.epoch || s.votes(n) || slices.ContainsFunc(n.bootstrap, func(address string) bool {
		other := s.connect(n, n.raftStores, n.controllerNames[0], address)
		return other != nil && other.following == s.cluster.epoch
	})
}

// stepQuorum elects a leader, and lets the other nodes fetch from it.
func (s *state) stepQuorum(nodes []*node) {
	c := &s.cluster
	leader := s.leader()
	if leader != nil && len(s.supporters(leader, nodes)) < c.majority() {
		leader = nil
		s.resign("cannot be reached by a majority")
	}
	if leader == nil && s.now.Sub(c.leaderless) >= electionDelay {
		leader = s.elect(nodes)
	}
	for _, n := range nodes {
		follows := s.cluster.leader != 0 && !n.stranded && s.findsLeader(n, leader) && s.reachesVoter(n, leader)
		if follows != (n.following != 0) {
			s.changed = s.now
		}
		if n.following = 0; follows {
			s.fetchMetadata(n, leader)
		}
	}
}

// checkQuorum ends the leader's term if it or its majority has just stopped.
func (s *state) checkQuorum() {
	if s.cluster.leader != 0 && (s.leader() == nil || !s.hasMajority()) {
		s.resign("has stopped, or lost its majority")
	}
}

func (s *state) resign(why string) {
	s.cluster.leader, s.cluster.leaderless = 0, s.now
	s.note("the quorum's leader %s", why)
}

// supporters returns the voters that can fetch from a node, including the node itself.
func (s *state) supporters(candidate *node, nodes []*node) (all []*node) {
	for _, n := range nodes {
		if n.controller && s.cluster.voter(n.key()) != nil && s.reachesVoter(n, candidate) {
			all = append(all, n)
		}
	}
	return all
}

// elect makes a voter the leader if a majority would vote for it and fetch from it.
func (s *state) elect(nodes []*node) *node {
	c := &s.cluster
	candidates := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return !n.controller || !s.votes(n) })
	rank := func(n *node) uint64 { return mix(s.seed, uint64(c.epoch), uint64(n.id)) }
	slices.SortFunc(candidates, func(a, b *node) int { return cmp.Compare(rank(a), rank(b)) })
	for _, winner := range candidates {
		granted := slices.DeleteFunc(s.supporters(winner, nodes), func(n *node) bool {
			return n.disk().metadataEnd > winner.disk().metadataEnd || !s.reachesVoter(winner, n)
		})
		if len(granted) < c.majority() {
			continue
		}
		if end := winner.disk().metadataEnd; end < c.committed {
			s.violate(Durability, "%s leads the quorum without %d committed metadata records", winner, c.committed-end)
		}
		split := len(granted) > c.majority() && rank(winner)%3 == 0 // sometimes, a second voter has stood for election
		for _, n := range granted {
			n.disk().ownVote = split && n != winner
			split = split && n == winner
		}
		c.leader, c.epoch, c.fetched = winner.incarnation, c.epoch+1, map[replicaKey]time.Time{}
		for _, r := range c.brokers {
			r.heartbeat = s.now
		}
		for _, n := range granted {
			n.following = c.epoch
		}
		s.commit("%s leads the quorum", winner)
		return winner
	}
	return nil
}

// mix is a hash that derives a reproducible choice from its arguments (SplitMix64).
func mix(values ...uint64) (h uint64) {
	for _, v := range values {
		h += v + 0x9e3779b97f4a7c15
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		h ^= h >> 31
	}
	return h
}

// fetchMetadata lets a node replicate the metadata log and report its endpoints.
func (s *state) fetchMetadata(n, leader *node) {
	c := &s.cluster
	v := c.voter(n.key())
	switch {
	case !c.supportedBy(n.version):
		s.exit(n, "the cluster's feature levels are not supported by Kafka "+n.version)
		n.ready = false
		return
	case v != nil && !n.controller:
		s.exit(n, "Received unexpected invalid request error")
		n.ready = false
		return
	}
	n.following, c.fetched[n.key()], n.disk().metadataEnd = c.epoch, s.now, c.committed
	if !n.controller {
		return
	}
	if r := c.controllers[n.id]; r == nil || r.incarnation != n.incarnation {
		c.controllers[n.id] = &registration{incarnation: n.incarnation, version: n.version, endpoints: n.endpoints(true)}
	}
	own := c.controllers[n.id].endpoints
	_, usable := named(own, leader.controllerNames[0]) // UpdateVoterHandler rejects endpoints without the leader's listener
	if v != nil && usable && !slices.Equal(v.endpoints, own) && (n == leader || reportsEndpoints(n.version)) {
		v.endpoints = own
		s.commit("voter %d has the listeners %v", n.id, n.controllerNames)
	}
}

// reportsEndpoints reports whether a follower reliably sends UpdateRaftVoter requests.
func reportsEndpoints(version string) bool { return version >= "4.1" }

// hasMajority reports whether a majority of the voters are running, and no partition keeps them from following the
// leader or from electing one.
func (s *state) hasMajority() bool {
	voters := slices.DeleteFunc(s.nodes(), func(n *node) bool { return !n.controller || s.cluster.voter(n.key()) == nil })
	return slices.ContainsFunc(voters, func(candidate *node) bool {
		supporters := 0
		for _, n := range voters {
			if n.machine.routes(candidate.machine) && (candidate.incarnation == s.cluster.leader || candidate.machine.routes(n.machine)) {
				supporters++
			}
		}
		return supporters >= s.cluster.majority()
	})
}

// observerTimeout is how long the leader lists an observer that has stopped fetching (LeaderState).
const observerTimeout = 5 * time.Minute / Speedup

func (c call) describeQuorum(*kmsg.DescribeQuorumRequest) kmsg.Response {
	response, p := kmsg.NewPtrDescribeQuorumResponse(), kmsg.NewDescribeQuorumResponseTopicPartition()
	if p.ErrorCode = c.controllerError(); p.ErrorCode == 0 {
		p.LeaderID, p.LeaderEpoch, p.HighWatermark = c.leader().id, c.cluster.epoch, c.cluster.committed
		for _, v := range c.cluster.voters {
			p.CurrentVoters = append(p.CurrentVoters, c.replicaState(v.replicaKey))
			described := kmsg.DescribeQuorumResponseNode{NodeID: v.id}
			for _, l := range v.endpoints {
				described.Listeners = append(described.Listeners, kmsg.DescribeQuorumResponseNodeListener{Name: l.name, Host: l.host, Port: uint16(l.port)})
			}
			response.Nodes = append(response.Nodes, described)
		}
		for key, fetched := range c.cluster.fetched {
			if c.cluster.voter(key) == nil && c.now.Sub(fetched) < observerTimeout {
				p.Observers = append(p.Observers, c.replicaState(key))
			}
		}
	}
	response.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
	return response
}

// replicaState describes a replica. Its lag is not scaled, because weir's limits for it are not.
func (s *state) replicaState(key replicaKey) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	r := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	r.ReplicaID, r.ReplicaDirectoryID, r.LogEndOffset = key.id, key.directory, -1
	if s.cluster.isStatic() {
		r.ReplicaDirectoryID = [16]byte{}
	}
	if fetched, known := s.cluster.fetched[key]; known {
		r.LogEndOffset, r.LastFetchTimestamp = s.cluster.committed, s.now.Add(-s.now.Sub(fetched)*Speedup).UnixMilli()
		r.LastCaughtUpTimestamp = r.LastFetchTimestamp
	}
	return r
}

// addVoter follows Kafka's AddVoterHandler.
func (c call) addVoter(r *kmsg.AddRaftVoterRequest) kmsg.Response {
	response := kmsg.NewPtrAddRaftVoterResponse()
	if response.ErrorCode = c.controllerError(); response.ErrorCode != 0 {
		return response
	}
	v, leader := voter{replicaKey: replicaKey{r.VoterID, r.VoterDirectoryID}}, c.leader()
	for _, l := range r.Listeners {
		v.endpoints = append(v.endpoints, listener{l.Name, l.Host, int(l.Port)})
	}
	at, usable := named(v.endpoints, leader.controllerNames[0])
	switch {
	case !usable:
		response.ErrorCode, response.ErrorMessage = invalidRequest, kmsg.StringPtr("Add voter request didn't include the endpoint for the default listener "+leader.controllerNames[0])
	case slices.ContainsFunc(c.cluster.voters, func(other voter) bool { return other.id == v.id }):
		response.ErrorCode, response.ErrorMessage = duplicateVoter, kmsg.StringPtr("the voter is already part of the set of voters")
	case c.connect(leader, leader.raftStores, at.name, at.address()) == nil || !c.cluster.fetched[v.replicaKey].Equal(c.now):
		response.ErrorCode, response.ErrorMessage = requestTimedOut, kmsg.StringPtr("Aborted add voter operation, because the voter is unreachable or lagging")
	default:
		c.mutate(Mutation{Text: fmt.Sprint("add voter ", v.id)}, func() {
			c.checkTransition(quorumtest.Quorum.AddVoter, v.replicaKey)
			c.cluster.voters = append(c.cluster.voters, v)
			c.cluster.committed++
			c.replicateMetadata()
		})
	}
	return response
}

// removeVoter follows Kafka's RemoveVoterHandler, which does not check that the remaining voters have a majority.
func (c call) removeVoter(r *kmsg.RemoveRaftVoterRequest) kmsg.Response {
	response, key := kmsg.NewPtrRemoveRaftVoterResponse(), replicaKey{r.VoterID, r.VoterDirectoryID}
	switch response.ErrorCode = c.controllerError(); {
	case response.ErrorCode != 0:
	case c.cluster.voter(key) == nil || len(c.cluster.voters) == 1:
		response.ErrorCode, response.ErrorMessage = voterNotFound, kmsg.StringPtr("the voter cannot be removed from the set of voters")
	default:
		c.mutate(Mutation{Text: fmt.Sprint("remove voter ", key.id)}, func() {
			c.checkTransition(quorumtest.Quorum.RemoveVoter, key)
			c.cluster.voters = slices.DeleteFunc(c.cluster.voters, func(v voter) bool { return v.replicaKey == key })
			c.cluster.committed++
			c.replicateMetadata()
			if c.leader().key() == key {
				c.resign("was removed")
			}
			c.checkQuorum()
		})
	}
	return response
}

// replicateMetadata copies the committed records to the nodes that follow the leader.
func (s *state) replicateMetadata() {
	for _, n := range s.nodes() {
		if n.following == s.cluster.epoch {
			n.disk().metadataEnd = s.cluster.committed
		}
	}
	s.saveImages(s.nodes())
}

func (c *cluster) tracksEligible() bool { return c.levels[kafka.EligibleLeaders] > 0 }
