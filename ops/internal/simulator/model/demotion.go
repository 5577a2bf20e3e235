package model

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/broker"
)

// demotionSettings returns the sorted names of the settings that record demotions.
func (s *state) demotionSettings() (names []string) {
	for key := range s.cluster.configs {
		if key.resource == "" && strings.HasPrefix(key.name, broker.DemotionPrefix) {
			names = append(names, key.name)
		}
	}
	slices.Sort(names)
	return names
}

// demotionConfigs omits the values, because Kafka treats an unknown setting as sensitive.
func (s *state) demotionConfigs() (all []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, name := range s.demotionSettings() {
		all = append(all, kmsg.DescribeConfigsResponseResourceConfig{Name: name, IsSensitive: true, Source: kmsg.ConfigSourceDynamicDefaultBrokerConfig})
	}
	return all
}

// Demoted is the invariant of [World.CheckDemotions].
const Demoted Invariant = "a broker in maintenance leads only if no other in-sync replica can"

// InMaintenance returns the IDs of the brokers in maintenance.
func (w *World) InMaintenance() []int32 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.demoted("maintenance")
}

// demoted returns the brokers that have a demotion whose kind starts with the given text.
func (s *state) demoted(kind string) (ids []int32) {
	for _, name := range s.demotionSettings() {
		number, rest, _ := strings.Cut(strings.TrimPrefix(name, broker.DemotionPrefix), ".")
		if id, _ := strconv.Atoi(number); strings.HasPrefix(rest, kind) {
			ids = append(ids, int32(id))
		}
	}
	return ids
}

// CheckDemotions records a violation if a broker in maintenance leads a partition, or is ahead in its replica list so that an
// election could choose it, although another replica could lead. It skips the partitions that Kafka cannot reorder.
func (w *World) CheckDemotions() {
	w.mu.Lock()
	defer w.mu.Unlock()
	demoted := w.demoted("")
	for _, id := range w.demoted("maintenance") {
		if w.cluster.brokers[id] == nil && w.kraftControls() && !slices.ContainsFunc(w.cluster.partitions, func(p *partition) bool { return slices.Contains(p.replicas, id) }) {
			w.violate(Demoted, "removed broker %d is still in maintenance", id)
		}
		for _, p := range w.cluster.partitions {
			others := except(p.replicas, demoted)
			canMove := slices.ContainsFunc(others, func(other int32) bool { return slices.Contains(p.isr, other) && w.unfenced(other) })
			ahead := slices.Contains(p.replicas[:len(others)], id)
			if canMove && w.canReorder(p) && (p.leader == id || ahead) {
				w.violate(Demoted, "broker %d is in maintenance, but %s has the leader %d and the replicas %v", id, p.name(), p.leader, p.replicas)
			}
		}
	}
}

func (s *state) canReorder(p *partition) bool {
	rejected := func(id int32) bool { return s.cluster.brokers[id] == nil || s.brokerConfig(id, broker.Cordoned) != "" }
	return !p.reassigning() && !slices.ContainsFunc(p.replicas, rejected) && (s.kraftControls() || len(p.isr) == len(p.replicas))
}

// Leaders returns the number of a topic's partitions that each broker leads.
func (w *World) Leaders(topic string) map[int32]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts := map[int32]int{}
	for _, p := range w.cluster.partitions {
		if p.topic == topic {
			counts[p.leader]++
		}
	}
	return counts
}
