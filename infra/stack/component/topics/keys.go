package topics

import "weir/infra/stack/config"

// Keys implements [component.Component].
func (Component) Keys() []config.Key {
	const noEffect = "nothing changes in the cluster"
	return []config.Key{
		{Name: "Config.topics", How: config.Live, Risks: config.DataIfReduced},
		{Name: "Config.include", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: "only the entries of the files matter; moving one between files changes nothing"},
		{Name: "Config.topicRules", How: config.Live, Risks: config.Access, Recovery: config.Lost, Note: noEffect},
		{Name: "Config.requireConfirmation", How: config.Live, Risks: config.Data, Recovery: config.Lost,
			Note: "records stay protected during the update that disables it"},
		{Name: "Config.verify", How: config.Live, Risks: config.Data, Recovery: config.Lost},
		{Name: "Config.hideInventory", How: config.Live, Risks: config.Harmless, Recovery: config.Lost},

		{Name: "Topic.name", How: config.Live, Risks: config.Harmless,
			Note: "a new name creates a new topic; the old topic and its records are kept unless `deleteData` was " +
				"already set"},
		{Name: "Topic.partitions", How: config.Live, Risks: config.Harmless,
			Note: "the partition count can only be increased"},
		{Name: "Topic.replicationFactor", How: config.Live, Risks: config.DataIfReduced,
			Note: "replicas are added or removed by a throttled reassignment"},
		{Name: "Topic.config", How: config.Live},
		{Name: "Topic.deleteData", How: config.Live, Risks: config.DataIfEnabled, Recovery: config.Lost},
		{Name: "Topic.needsAllReplicas", How: config.Live, Risks: config.Harmless, Recovery: config.Lost,
			Note: noEffect},

		{Name: "TopicRules.namePattern", How: config.Live, Note: noEffect},
		{Name: "TopicRules.minReplicationFactor", How: config.Live, Note: noEffect},
		{Name: "TopicRules.maxPartitions", How: config.Live, Note: noEffect},
		{Name: "TopicRules.maxRetention", How: config.Live, Note: noEffect},
		{Name: "TopicRules.exempt", How: config.Live, Note: noEffect},
	}
}
