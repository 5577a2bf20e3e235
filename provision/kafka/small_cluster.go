package kafka

import (
	"strconv"

	"weir/provision/kafka/configdef"
)

// ShareFactorKey is the setting for the replication factor of __share_group_state.
const ShareFactorKey = "share.coordinator.state.topic.replication.factor"

// smallClusterSettings lets fewer than three brokers create the internal topics of share groups and tiered storage. Kafka's
// defaults suit larger clusters. These lines cause no restart, because earlier versions omitted them; see [Spec.optional].
func (s Spec) smallClusterSettings() (all []setting) {
	if s.replicas() == 3 || s.Plain {
		return nil
	}
	add := func(key string, value int) {
		if _, given := s.Config[key]; !given {
			all = append(all, setting{key: key, value: strconv.Itoa(value)})
		}
	}
	if configdef.Of(s.Version).Defines(configdef.Broker, ShareFactorKey) {
		add(ShareFactorKey, s.replicas())
		add("share.coordinator.state.topic.min.isr", s.MinInsyncReplicas())
	}
	if IsTrue(s.Config[TieredStorageKey]) {
		add(s.metadataManagerPrefix()+"topic.replication.factor", s.replicas())
	}
	return all
}
