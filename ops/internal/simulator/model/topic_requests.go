package model

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// partition returns a partition, or nil.
func (s *state) partition(topic string, index int32) *partition {
	for _, p := range s.cluster.partitions {
		if p.topic == topic && p.index == index {
			return p
		}
	}
	return nil
}

// metadata lists only the unfenced brokers that have the listener on which the request arrived.
func (c call) metadata(r *kmsg.MetadataRequest) kmsg.Response {
	if c.node.stale != nil {
		c.World = c.node.stale
	}
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID, response.ControllerID = kmsg.StringPtr(c.cluster.id), c.node.id
	listed := map[int32]bool{}
	for _, id := range slices.Sorted(maps.Keys(c.cluster.brokers)) {
		if at, offered := named(c.cluster.brokers[id].endpoints, c.listener.name); offered && c.unfenced(id) {
			at = c.advertised(id, at)
			listed[id], response.Brokers = true, append(response.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: at.host, Port: int32(at.port), Rack: &c.cluster.brokers[id].rack})
		}
	}
	if !listed[c.node.id] && len(response.Brokers) > 0 {
		response.ControllerID = response.Brokers[0].NodeID
	}
	if !c.kraftControls() && listed[c.registry.controller] {
		response.ControllerID = c.registry.controller
	}
	for _, p := range c.cluster.partitions {
		wanted := r.Topics == nil || slices.ContainsFunc(r.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.Topic != nil && *t.Topic == p.topic })
		if !wanted || !c.node.isSuperUser(c.principal) {
			continue
		}
		if p.index == 0 {
			response.Topics = append(response.Topics, kmsg.MetadataResponseTopic{Topic: kmsg.StringPtr(p.topic), TopicID: topicID(p.topic)})
		}
		described := kmsg.MetadataResponseTopicPartition{Partition: p.index, Leader: p.leader, Replicas: p.replicas, ISR: p.isr}
		switch {
		case !c.unfenced(p.leader):
			described.Leader, described.ErrorCode = noLeader, leaderNotAvailable
		case !listed[p.leader]:
			described.Leader, described.ErrorCode = noLeader, listenerNotFound
		}
		topic := &response.Topics[len(response.Topics)-1]
		topic.Partitions = append(topic.Partitions, described)
	}
	return response
}

// createTopics assigns the replicas to the registered brokers in turn, unless the request has an assignment.
func (c call) createTopics(r *kmsg.CreateTopicsRequest) kmsg.Response {
	const topicAlreadyExists, invalidReplicationFactor = 36, 38
	response, ids := kmsg.NewPtrCreateTopicsResponse(), slices.Sorted(maps.Keys(c.cluster.brokers))
	for _, t := range r.Topics {
		code, assignment := c.controllerError(), make([][]int32, len(t.ReplicaAssignment))
		for _, p := range t.ReplicaAssignment {
			assignment[p.Partition] = p.Replicas
		}
		if len(assignment) == 0 && len(ids) > 0 {
			assignment = inTurn(ids, int(t.NumPartitions), int(t.ReplicationFactor))
		}
		switch {
		case code != 0:
		case c.partition(t.Topic, 0) != nil:
			code = topicAlreadyExists
		case int(t.ReplicationFactor) > len(ids):
			code = invalidReplicationFactor
		case len(t.ReplicaAssignment) > 0 && !c.accepts(slices.Concat(assignment...), nil):
			code = invalidReplicaAssignment
		case !r.ValidateOnly:
			c.mutate(Mutation{Text: "create topic " + t.Topic}, func() { c.createAssigned(t.Topic, assignment) })
		}
		response.Topics = append(response.Topics, kmsg.CreateTopicsResponseTopic{Topic: t.Topic, ErrorCode: code})
	}
	return response
}

func topicID(topic string) (id [16]byte) {
	copy(id[:], digest(topic))
	return id
}

func (c call) describeTopicPartitions(r *kmsg.DescribeTopicPartitionsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeTopicPartitionsResponse()
	for _, t := range r.Topics {
		described := kmsg.DescribeTopicPartitionsResponseTopic{Topic: kmsg.StringPtr(t.Topic), TopicID: topicID(t.Topic)}
		for _, p := range c.cluster.partitions {
			if p.topic == t.Topic {
				described.Partitions = append(described.Partitions, kmsg.DescribeTopicPartitionsResponseTopicPartition{
					Partition: p.index, LeaderID: p.leader, Replicas: p.replicas, ISR: p.isr, EligibleLeaderReplicas: p.elr, LastKnownELR: p.lastKnown,
				})
			}
		}
		response.Topics = append(response.Topics, described)
	}
	return response
}

// listOffsets reports the node's own replicas, as for a debugging consumer.
func (c call) listOffsets(r *kmsg.ListOffsetsRequest) kmsg.Response {
	const latest = -1
	response := kmsg.NewPtrListOffsetsResponse()
	for _, t := range r.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			result := kmsg.ListOffsetsResponseTopicPartition{Partition: asked.Partition}
			switch p := c.partition(t.Topic, asked.Partition); {
			case p == nil || !slices.Contains(p.replicas, c.node.id):
				result.ErrorCode = notLeaderOrFollower
			case asked.Timestamp == latest:
				result.Offset = c.node.disk().logs[p.name()]
			default:
				result.Offset = c.node.disk().starts[p.name()]
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

// recordBytes is the size of each record.
const recordBytes = 100

func (c call) describeLogDirs(*kmsg.DescribeLogDirsRequest) kmsg.Response {
	dir := kmsg.DescribeLogDirsResponseDir{Dir: c.node.dir, TotalBytes: 1 << 40, UsableBytes: 1 << 39}
	for _, p := range c.cluster.partitions {
		if slices.Contains(p.replicas, c.node.id) {
			dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: p.topic, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{
				{Partition: p.index, Size: c.node.disk().logs[p.name()] * recordBytes},
			}})
		}
	}
	return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
}

func (c call) electLeaders(r *kmsg.ElectLeadersRequest) kmsg.Response {
	response := kmsg.NewPtrElectLeadersResponse()
	if response.ErrorCode = c.controllerError(); response.ErrorCode != 0 {
		return response
	}
	elect, kind := c.electPreferred, "preferred"
	if r.ElectionType != 0 {
		elect, kind = c.electUnclean, "unclean"
	}
	mutate := c.mutate
	if c.returnsLeadership(r) { // a kill at this point equals one after the restart, so it is not numbered
		mutate = func(m Mutation, change func()) { c.note("weir: %s", m.Text); change() }
	}
	mutate(Mutation{Text: "elect the " + kind + " leaders"}, func() {
		for _, t := range r.Topics {
			topic := kmsg.ElectLeadersResponseTopic{Topic: t.Topic}
			for _, index := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: index, ErrorCode: elect(c.partition(t.Topic, index))})
			}
			response.Topics = append(response.Topics, topic)
		}
	})
	return response
}

func (s *state) electPreferred(p *partition) int16 {
	switch {
	case p == nil:
		return unknownTopicOrPartition
	case p.leader == p.replicas[0]:
		return electionNotNeeded
	case s.electsLate(p, s.nodes()) && s.unfenced(p.lastKnown[0]):
		s.makeLeader(p, p.lastKnown[0], s.nodes())
		return 0
	case !slices.Contains(p.isr, p.replicas[0]) || !s.unfenced(p.replicas[0]):
		return preferredLeaderNotAvailable
	}
	s.makeLeader(p, p.replicas[0], s.nodes())
	return 0
}
