package model

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// Kafka's error codes for reassignments.
const (
	invalidReplicaAssignment = 39
	noReassignmentInProgress = 85
)

// throttledCopyDelay is how long a throttled replica takes to catch up. It lets a move outlast the start of the next command.
const throttledCopyDelay = 20 * time.Second / Speedup

func (p *partition) reassigning() bool { return len(p.adding)+len(p.removing) > 0 }

// except returns the IDs that are not in others.
func except(ids, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(others, id) })
}

func (s *state) brokerConfig(id int32, name string) string {
	return s.cluster.configs[configKey{strconv.Itoa(int(id)), name}]
}

// copyDelay returns how long a follower has to fetch before it joins the ISR.
func (s *state) copyDelay(p *partition, id int32) time.Duration {
	if s.throttled(p, id) {
		return throttledCopyDelay
	}
	return catchUpDelay
}

func (c call) listReassignments(*kmsg.ListPartitionReassignmentsRequest) kmsg.Response {
	response := &kmsg.ListPartitionReassignmentsResponse{ErrorCode: c.controllerError()}
	for _, p := range c.cluster.partitions {
		if response.ErrorCode == 0 && p.reassigning() {
			response.Topics = append(response.Topics, kmsg.ListPartitionReassignmentsResponseTopic{Topic: p.topic, Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{
				{Partition: p.index, Replicas: p.replicas, AddingReplicas: p.adding, RemovingReplicas: p.removing},
			}})
		}
	}
	return response
}

func (c call) alterReassignments(r *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	if response.ErrorCode = c.controllerError(); response.ErrorCode != 0 {
		return response
	}
	c.mutate(Mutation{Text: "alter the reassignments"}, func() {
		for _, t := range r.Topics {
			topic := kmsg.AlterPartitionAssignmentsResponseTopic{Topic: t.Topic}
			for _, asked := range t.Partitions {
				result := kmsg.AlterPartitionAssignmentsResponseTopicPartition{Partition: asked.Partition}
				switch p := c.partition(t.Topic, asked.Partition); {
				case p == nil:
					result.ErrorCode = unknownTopicOrPartition
				case asked.Replicas == nil:
					result.ErrorCode = c.cancelReassignment(p)
				default:
					result.ErrorCode = c.reassign(p, asked.Replicas)
				}
				topic.Partitions = append(topic.Partitions, result)
			}
			response.Topics = append(response.Topics, topic)
		}
	})
	return response
}

// accepts reports whether the controller accepts an assignment. A broker may be fenced, but not cordoned. It must be registered, except
// in ZooKeeper mode if it already has the replica (KafkaController.validateReplicas).
func (s *state) accepts(target, current []int32) bool {
	return !slices.ContainsFunc(target, func(id int32) bool {
		return s.cluster.brokers[id] == nil && (s.kraftControls() || !slices.Contains(current, id)) || s.brokerConfig(id, adminapi.Cordoned) != ""
	})
}

// reassign follows Kafka's PartitionReassignmentReplicas.
func (s *state) reassign(p *partition, target []int32) int16 {
	if !s.accepts(target, p.replicas) {
		return invalidReplicaAssignment
	}
	if adding := except(target, p.replicas); len(adding) > 0 {
		p.adding = adding
	}
	if removing := except(p.replicas, target); len(removing) > 0 {
		p.removing = removing
	}
	p.replicas = slices.Concat(target, except(p.replicas, target))
	s.commit("%s is reassigned to %v", p.name(), target)
	s.completeReassignment(p)
	return 0
}

// cancelReassignment follows Kafka's PartitionReassignmentRevert, without unclean leader elections.
func (s *state) cancelReassignment(p *partition) int16 {
	switch {
	case !p.reassigning():
		return noReassignmentInProgress
	case len(except(p.isr, p.adding)) == 0:
		return invalidReplicaAssignment
	}
	s.endReassignment(p, p.adding)
	return 0
}

// completeReassignment removes the old replicas once the new ones are in the ISR.
func (s *state) completeReassignment(p *partition) {
	if !p.reassigning() {
		return
	}
	isr, required := except(p.isr, p.removing), p.adding
	if len(p.adding) < len(p.removing) {
		required = except(p.replicas, p.removing)
	}
	if len(isr) > 0 && len(except(required, isr)) == 0 {
		s.endReassignment(p, p.removing)
	}
}

func (s *state) endReassignment(p *partition, dropped []int32) {
	p.replicas, p.isr, p.elr, p.adding, p.removing = except(p.replicas, dropped), except(p.isr, dropped), except(p.elr, dropped), nil, nil
	nodes := s.nodes()
	for _, id := range dropped {
		delete(p.since, id)
		if n := s.broker(id, nodes); n != nil {
			delete(n.disk().logs, p.name())
		}
	}
	if slices.Contains(dropped, p.leader) {
		p.leader = noLeader
		s.electLeader(p, nodes)
	}
	s.commit("%s has the replicas %v", p.name(), p.replicas)
}

// topicConfigs returns the settings that are set on a topic.
func (c call) topicConfigs(topic string) (all []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, name := range adminapi.TopicThrottles {
		value, set := c.cluster.configs[configKey{topic, name}]
		source := map[bool]kmsg.ConfigSource{true: kmsg.ConfigSourceDynamicTopicConfig, false: kmsg.ConfigSourceDefaultConfig}[set]
		all = append(all, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: source})
	}
	return all
}

func isThrottle(name string) bool {
	return strings.Contains(name, ".throttled.") || name == adminapi.Cordoned || name == adminapi.MaintenanceCordon || name == adminapi.RebuildRate
}

// orderThrottles gives the throttles of each broker and topic their own instant, as [connection.takeTurn] does for
// machines. Each such request has its own connection, so it may take virtual time.
func (c call) orderThrottles(request kmsg.Request) {
	r, alters := request.(*kmsg.IncrementalAlterConfigsRequest)
	if !alters || !isThrottle(r.Resources[0].Configs[0].Name) {
		return
	}
	id, _ := strconv.Atoi(r.Resources[0].ResourceName) // 0 for the topic
	time.Sleep(time.Duration(mix(c.seed, uint64(id))%1000)*time.Microsecond + time.Duration(id))
}

// Throttles returns the throttles and cordons of the topics and of the registered brokers, except for the cordon of a broker in maintenance.
func (w *World) Throttles() (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for key := range maps.Keys(w.cluster.configs) {
		id, isTopic := strconv.Atoi(key.resource)
		if (key.name == adminapi.Cordoned || key.name == adminapi.MaintenanceCordon) && slices.Contains(w.demoted("maintenance"), int32(id)) {
			continue
		}
		if isThrottle(key.name) && (isTopic != nil || w.cluster.brokers[int32(id)] != nil) {
			all = append(all, key.name+" on "+key.resource)
		}
	}
	slices.Sort(all)
	return all
}
