package model

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// demotionRecord matches the broker and the kind in both formats of a demotion's record.
var demotionRecord = regexp.MustCompile(`weir.demoted.(\d+).([a-z]+)`)

// defaultConfigs returns the cluster-wide settings. It omits the value of a legacy record, because Kafka treats an unknown setting as sensitive.
func (s *state) defaultConfigs() (all []kmsg.DescribeConfigsResponseResourceConfig) {
	for key, value := range s.cluster.configs {
		if key.resource != "" {
			continue
		}
		config := kmsg.DescribeConfigsResponseResourceConfig{Name: key.name, Value: &value, Source: kmsg.ConfigSourceDynamicDefaultBrokerConfig}
		if strings.HasPrefix(key.name, adminapi.LegacyDemotionPrefix) {
			config.Value, config.IsSensitive = nil, true
		}
		all = append(all, config)
	}
	slices.SortFunc(all, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int { return strings.Compare(a.Name, b.Name) })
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
	for _, c := range s.defaultConfigs() {
		if found := demotionRecord.FindStringSubmatch(c.Name); found != nil && strings.HasPrefix(found[2], kind) {
			id, _ := strconv.Atoi(found[1])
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
	return !p.reassigning() && s.accepts(p.replicas, p.replicas)
}

// Replicas returns the number of a topic's replicas on each broker.
func (w *World) Replicas(topic string) map[int32]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts := map[int32]int{}
	for _, p := range w.cluster.partitions {
		for _, id := range p.replicas {
			if p.topic == topic {
				counts[id]++
			}
		}
	}
	return counts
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
