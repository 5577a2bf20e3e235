package topics

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	unapplied := config.Change{How: config.Live, Note: "nothing changes in the cluster"}
	return config.Changes{
		"Config.include":             {How: config.Live, Note: "only the entries of the files matter; moving one between files changes nothing"},
		"Config.topicRules":          unapplied,
		"Config.verify":              {How: config.Live},
		"Config.requireConfirmation": {How: config.Live, Note: "records stay protected during the update that disables it"},
		"Config.topics":              {How: config.Live},
		"Topic.name":                 {How: config.Live, Note: "a new name creates a new topic; the old topic and its records are kept unless `deleteData` was already set"},
		"Topic.partitions":           {How: config.Live, Note: "the partition count can only be increased"},
		"Topic.replicationFactor":    {How: config.Live, Note: "replicas are added or removed by a throttled reassignment"},
		"Topic.config":               {How: config.Live},
		"Topic.deleteData":           {How: config.Live},
		"Topic.needsAllReplicas":     unapplied,
	}.WithDefault(unapplied, config.TopicRules{}).
		WithRisk(config.DataIfReduced, "Config.topics", "Topic.replicationFactor").
		WithRisk(config.Data, "Config.requireConfirmation", "Config.verify").
		WithRisk(config.DataIfEnabled, "Topic.deleteData").
		WithRisk(config.Access, "Config.topicRules").
		WithRisk(config.Harmless, "Config.include", "Topic.name", "Topic.partitions", "Topic.needsAllReplicas")
}
