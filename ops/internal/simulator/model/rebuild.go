package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
)

// throttled reports whether a follower's fetches are limited, by its own rate or by the cluster-wide one.
func (s *state) throttled(p *partition, id int32) bool {
	list := strings.Split(s.cluster.configs[configKey{p.topic, adminapi.FollowerReplicas}], ",")
	return cmp.Or(s.brokerConfig(id, adminapi.FollowerRate), s.cluster.configs[configKey{"", adminapi.FollowerRate}]) != "" &&
		(slices.Contains(list, fmt.Sprint(p.index, ":", id)) || list[0] == adminapi.AllReplicas)
}

// UnthrottledStart describes a broker that the mutation has started in a running cluster, if it lacks a replica that is
// not throttled. Otherwise, it returns "".
func (m Mutation) UnthrottledStart() string {
	for _, n := range m.world.nodes() {
		if n.machine.name != m.Machine || !n.isBroker || !n.started.Equal(m.world.now) || n.disk() == nil || !m.world.controlled() {
			continue
		}
		for _, p := range m.world.cluster.partitions {
			if _, has := n.disk().logs[p.name()]; !has && p.leader != noLeader && slices.Contains(p.replicas, n.id) && !m.world.throttled(p, n.id) {
				return fmt.Sprintf("%s started without %s", n, p.name())
			}
		}
	}
	return ""
}

// RebuildSettings returns the throttled replicas and the records of rebuilds.
func (w *World) RebuildSettings() (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, value := range w.cluster.configs {
		if strings.Contains(value, adminapi.RebuildMarker) || strings.Contains(key.name, "-rebuild-") {
			all = append(all, key.name+" on "+cmp.Or(key.resource, "all brokers"))
		}
	}
	slices.Sort(all)
	return all
}

// Config returns a dynamic config of a topic, of a broker ID, or for "" of all brokers.
func (w *World) Config(resource, name string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cluster.configs[configKey{resource, name}]
}

// SetConfig sets a dynamic config, as another tool would. An empty value deletes it.
func (w *World) SetConfig(resource, name, value string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cluster.configs[configKey{resource, name}] = value; value == "" {
		delete(w.cluster.configs, configKey{resource, name})
	}
}
