package connect

import "weir/infra/internal/config"

// Changes implements [component.Component].
func (Component) Changes() config.Changes {
	rolls := config.Change{How: config.Rolls, Note: "only the workers restart"}
	return config.Changes{
		"Config.connect":     {How: config.Live, Note: "removing the section deletes the connectors and uninstalls the workers, but keeps the offsets"},
		"Connect.machines":   {How: config.Live, Note: "the tasks are rebalanced between the workers"},
		"Connect.port":       rolls,
		"Connect.heap":       rolls,
		"Connect.jvmOptions": rolls,
		"Connect.config":     rolls,
		"Connect.plugins":    rolls,
		"Connector.name":     {How: config.Live, Note: "the connector is replaced by one that has no offsets"},
		"Mirror.name":        {How: config.Live, Note: "the mirror is replaced by one that has no offsets, which is refused unless `merge` is set"},
	}.WithDefault(config.Change{How: config.Live}, config.Connect{}, config.Connector{}, config.Mirror{}, config.MirrorSource{}).
		WithRisk(config.Data, "Mirror.from", "MirrorSource.bootstrap", "Mirror.groups").
		WithRisk(config.DataIfReduced, "Config.connect", "Connect.connectors", "Connect.mirrors", "Mirror.topics").
		WithRisk(config.DataIfEnabled, "Mirror.merge").
		WithRisk(config.Access, "Connect.plugins", "Connector.secrets", "Mirror.from", "Connect.port", "Connector.read", "Connector.write", "Mirror.topics").
		WithRisk(config.Restart, "Connector.class", "Connector.tasks", "Connector.config", "Connector.secrets", "Mirror.topics", "Mirror.groups", "Mirror.tasks", "Mirror.config").
		WithRisk(config.Harmless, "Connect.machines", "Connect.heap", "Connector.name", "Connector.tasks", "Mirror.name", "Mirror.tasks")
}
